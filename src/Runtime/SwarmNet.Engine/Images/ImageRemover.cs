namespace SwarmNet.Engine.Images;

/// <summary>Docker's rules for removing names and images. Callers hold the store's lock.</summary>
internal sealed class ImageRemover(ImageStore store, ImageCatalog catalog)
{
    public PrunedImages Prune(Func<ImageRecord, bool> isUnwanted, CancellationToken cancellationToken)
    {
        var (removed, bytes) = (new List<RemovedImage>(), 0L);
        foreach (var image in store.List()
            .Where(image => isUnwanted(image) && !store.IsUsedOrHeld(image.Id) && !store.IsInDoubt(image) && !store.IsKept(image.Id)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var parts = Remove(image.Id, force: true);
            removed.AddRange(parts);
            bytes += image.Config.RootFs.DiffIds.Zip(image.LayerBytes).DistinctBy(layer => layer.First)
                .Where(layer => parts.Exists(part => part.Deleted == layer.First)).Sum(layer => layer.Second);
        }

        return new PrunedImages(removed, bytes);
    }

    public List<RemovedImage> Remove(string reference, bool force)
    {
        var image = store.Inspect(reference);
        var (id, removed) = (image.Id, TakeOff(image, reference, force));
        foreach (var name in removed.Select(part => part.Untagged).OfType<string>())
        {
            store.Report(new ImageEvent("untag", id, name) { Labels = image.Config.Config?.Labels });
        }

        if (!catalog.Images.ContainsKey(id))
        {
            store.Report(new ImageEvent("delete", id, id));
        }

        return removed;
    }

    private static string Repository(string name) => name[..(name.LastIndexOf('@') is >= 0 and var at ? at : name.LastIndexOf(':'))];

    /// <summary>A repository's last tag takes its digests with it.</summary>
    private static ImageRecord Without(ImageRecord image, ImageReference name)
    {
        var tags = image.RepoTags.Where(tag => name.Digest is not null || tag != name.FamiliarTag).ToList();
        var isLastTag = name.Digest is null && !tags.Exists(tag => Repository(tag) == name.Repository);
        return image with
        {
            RepoTags = tags,
            RepoDigests = isLastTag ? [.. image.RepoDigests.Where(digest => Repository(digest) != name.Repository)]
                : [.. image.RepoDigests.Where(digest => digest != $"{name.Repository}@{name.Digest}")],
        };
    }

    private List<RemovedImage> TakeOff(ImageRecord image, string reference, bool force)
    {
        var names = image.RepoTags.Concat(image.RepoDigests).ToList();
        var isById = !ImageReference.TryParse(reference, out var name, out _) || name.Digest == image.Id
            || !ImageCatalog.HasName(image, name);
        if (isById && !force && (image.RepoTags.Count > 1 || names.DistinctBy(Repository).Count() > 1))
        {
            throw new ImageException(
                ImageError.Conflict,
                $"conflict: unable to delete {image.Id[7..19]} (must be forced) - image is referenced in multiple repositories");
        }

        var rest = isById ? image with { RepoTags = [], RepoDigests = [] } : Without(image, name);
        var removed = names.Except(rest.RepoTags).Except(rest.RepoDigests).Select(one => new RemovedImage(one, null)).ToList();
        if (rest.RepoTags.Count + rest.RepoDigests.Count == 0 && !store.IsUsedOrHeld(image.Id))
        {
            removed.AddRange(catalog.Delete(image).Prepend(image.Id).Select(id => new RemovedImage(null, id)));
        }
        else if (rest.RepoTags.Count + rest.RepoDigests.Count > 0 || (force && removed.Count > 0))
        {
            // An image that a container uses can lose all its names, but stays.
            catalog.Update(rest);
        }
        else
        {
            throw new ImageException(
                ImageError.Conflict,
                force ? $"conflict: unable to delete {image.Id[7..19]} (cannot be forced) - remove the containers that use it first"
                    : $"conflict: unable to remove repository reference \"{reference}\" (must force) - a container is using its "
                        + $"referenced image {image.Id[7..19]}");
        }

        return removed;
    }
}
