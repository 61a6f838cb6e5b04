namespace SwarmNet.Engine.Images;

/// <summary>Docker's rules for removing names and images. Callers hold the store's lock.</summary>
internal sealed class ImageRemover(ImageStore store, ImageCatalog catalog)
{
    public PrunedImages Prune(Func<ImageRecord, bool> isUnwanted, CancellationToken cancellationToken)
    {
        var (removed, bytes) = (new List<RemovedImage>(), 0L);
        foreach (var image in store.List().Where(image => isUnwanted(image) && !store.IsInUse(image.Id)))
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
        var (id, removed) = TakeOff(reference, force);
        foreach (var name in removed.Select(part => part.Untagged).OfType<string>())
        {
            store.Report(new ImageEvent("untag", id, name));
        }

        if (!catalog.Images.ContainsKey(id))
        {
            store.Report(new ImageEvent("delete", id, id));
        }

        return removed;
    }

    private (string Id, List<RemovedImage> Removed) TakeOff(string reference, bool force)
    {
        var image = store.Inspect(reference);
        var isById = !ImageReference.TryParse(reference, out var name, out _) || !ImageCatalog.HasName(image, name);
        var rest = isById ? [] : image.RepoTags.Where(t => t != name.FamiliarTag).ToList();
        if (isById && image.RepoTags.Count > 1 && !force)
        {
            throw new ImageException(
                ImageError.Conflict,
                $"conflict: unable to delete {image.Id[7..19]} (must be forced) - image is referenced in multiple repositories");
        }

        var removed = image.RepoTags.Except(rest).Select(t => new RemovedImage(t, null)).ToList();
        if (rest.Count > 0)
        {
            catalog.Update(image with { RepoTags = rest });
            return (image.Id, removed);
        }

        if (store.IsInUse(image.Id))
        {
            if (isById || !force)
            {
                throw new ImageException(
                    ImageError.Conflict,
                    $"conflict: unable to remove repository reference \"{reference}\" (must force) - a container is using its referenced image {image.Id[7..19]}");
            }

            catalog.Update(image with { RepoTags = [] });
            return (image.Id, removed);
        }

        removed.AddRange(image.RepoDigests.Select(digest => new RemovedImage(digest, null)));
        removed.AddRange(catalog.Delete(image).Prepend(image.Id).Select(id => new RemovedImage(null, id)));
        return (image.Id, removed);
    }
}
