namespace SwarmNet.Engine.Images;

public sealed partial class ImageStore
{
    /// <inheritdoc />
    public async Task<IReadOnlyList<RemovedImage>> RemoveAsync(string reference, bool force, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            return Remove(reference, force);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <inheritdoc />
    public async Task<PrunedImages> PruneAsync(Func<ImageRecord, bool> isUnwanted, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            var (removed, bytes) = (new List<RemovedImage>(), 0L);
            foreach (var image in List().Where(image => isUnwanted(image) && !IsInUse(image.Id)))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var parts = Remove(image.Id, force: true);
                removed.AddRange(parts);
                bytes += image.Config.RootFs.DiffIds.Zip(image.LayerBytes).DistinctBy(layer => layer.First)
                    .Where(layer => parts.Exists(part => part.Deleted == layer.First)).Sum(layer => layer.Second);
            }

            return new PrunedImages(removed, bytes);
        }
        finally
        {
            _writing.Release();
        }
    }

    private List<RemovedImage> Remove(string reference, bool force)
    {
        var (id, removed) = TakeOff(reference, force);
        foreach (var name in removed.Select(part => part.Untagged).OfType<string>())
        {
            Happened?.Invoke(new ImageEvent("untag", id, name));
        }

        if (!_images.ContainsKey(id))
        {
            Happened?.Invoke(new ImageEvent("delete", id, id));
        }

        return removed;
    }

    private (string Id, List<RemovedImage> Removed) TakeOff(string reference, bool force)
    {
        var image = Inspect(reference);
        var isById = !ImageReference.TryParse(reference, out var name, out _) || !HasName(image, name);
        var rest = isById ? [] : image.RepoTags.Where(t => t != name.FamiliarTag).ToList();
        if (isById && image.RepoTags.Count > 1 && !force)
        {
            throw new ImageException(
                ImageError.Conflict,
                $"conflict: unable to delete {image.Id["sha256:".Length..][..12]} (must be forced) - image is referenced in multiple repositories");
        }

        var removed = image.RepoTags.Except(rest).Select(t => new RemovedImage(t, null)).ToList();
        if (rest.Count > 0)
        {
            Save(_images.SetItem(image.Id, image with { RepoTags = rest }));
            return (image.Id, removed);
        }

        if (IsInUse(image.Id))
        {
            if (isById || !force)
            {
                throw new ImageException(
                    ImageError.Conflict,
                    $"conflict: unable to remove repository reference \"{reference}\" (must force) - a container is using its referenced image {image.Id["sha256:".Length..][..12]}");
            }

            Save(_images.SetItem(image.Id, image with { RepoTags = [] }));
            return (image.Id, removed);
        }

        removed.AddRange(image.RepoDigests.Select(digest => new RemovedImage(digest, null)));
        Save(_images.Remove(image.Id));
        File.Delete(ConfigPath(image.Id));
        Manifests.Remove(image.Id);
        removed.Add(new RemovedImage(null, image.Id));
        var used = _images.Values.SelectMany(i => i.Config.RootFs.DiffIds).ToHashSet(StringComparer.Ordinal);
        foreach (var layer in image.Config.RootFs.DiffIds.Where(l => !used.Contains(l)).Distinct(StringComparer.Ordinal))
        {
            Layers.Remove(layer);
            removed.Add(new RemovedImage(null, layer));
        }

        return (image.Id, removed);
    }
}
