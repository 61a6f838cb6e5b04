using System.Text.Json;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

public sealed partial class ImageStore
{
    /// <inheritdoc />
    public async Task<IReadOnlyList<LoadedImage>> LoadAsync(Stream archive, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        var incoming = Incoming();
        var brought = new List<string>();
        try
        {
            await ReceiveAsync(archive, incoming + ".tar", cancellationToken);
            return await OnThread(() => Load(incoming, brought, cancellationToken));
        }
        catch (IOException e) when (ImageException.IsNoSpace(e))
        {
            throw ImageException.NoSpace(_folder, e);
        }
        finally
        {
            FileTree.Remove(incoming + ".tar");
            FileTree.Remove(incoming);
            TakeBack(brought);
            _writing.Release();
        }
    }

    /// <inheritdoc />
    public SavedImages Save(IReadOnlyList<string> references)
    {
        var names = new Dictionary<string, SortedSet<string>>(StringComparer.Ordinal);
        foreach (var reference in references)
        {
            var isWhole = ImageReference.TryParse(reference, out var name, out _)
                && ImageParts.Split(reference) is { Tag: null, Digest: null };
            var prefix = name?.Repository + ":";
            var all = !isWhole ? [] : List().SelectMany(image => image.RepoTags.Where(tag => tag.StartsWith(prefix, StringComparison.Ordinal)).Select(tag => (image.Id, Tag: tag))).ToList();
            if (all.Count == 0)
            {
                var image = Inspect(reference);
                all = [.. image.RepoTags.Where(tag => tag == name?.FamiliarTag).DefaultIfEmpty("").Select(tag => (image.Id, tag))];
            }

            foreach (var (id, tag) in all)
            {
                names.TryAdd(id, new SortedSet<string>(StringComparer.Ordinal));
                names[id].Add(tag);
            }
        }

        foreach (var id in names.Keys)
        {
            Happened?.Invoke(new ImageEvent("save", id, id));
        }

        return new SavedImages(Layers, [.. names.Select(one => Inspect(one.Key) with { RepoTags = [.. one.Value.Where(tag => tag.Length > 0)] })]);
    }

    /// <inheritdoc />
    public async Task<ImageRecord> ImportAsync(
        Stream archive, string? repository, string? tag, IEnumerable<string> changes, string? message, CancellationToken cancellationToken)
    {
        var name = ParseTag(repository, tag);
        var defaults = ImageChanges.Apply(new ImageConfig(), changes);
        var image = await AddLayerAsync(
            file => archive.CopyToAsync(file, cancellationToken),
            (diffId, created) => new ImageConfigFile
            {
                Architecture = Platforms.GoArchitecture,
                Os = "linux",
                Created = created,
                Config = defaults,
                RootFs = new ImageRootFs { DiffIds = [diffId] },
                History = [History(created, ("comment", message ?? "Imported from -"))],
            },
            name,
            parent: "",
            cancellationToken);
        Happened?.Invoke(new ImageEvent("import", image.Id, name?.ToString() ?? image.Id));
        return image;
    }

    /// <summary>Makes an image of another one and a layer over it.</summary>
    /// <param name="parent">The other one.</param>
    /// <param name="write">Writes the layer's archive; blocks.</param>
    /// <param name="defaults">Makes the new image's defaults of the other's.</param>
    /// <param name="request">Name, author and changes.</param>
    /// <param name="command">What made the layer.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    internal async Task<ImageRecord> CommitAsync(
        ImageRecord parent, Action<Stream> write, Func<ImageConfig, ImageConfig> defaults, Containers.CommitRequest request, string command, CancellationToken cancellationToken)
    {
        var name = ParseTag(request.Repository, request.Tag);
        var config = ImageChanges.Apply(defaults(parent.Config.Config ?? new ImageConfig()), request.Changes);
        var image = await AddLayerAsync(
            file => OnThread(() =>
            {
                write(file);
                return true;
            }),
            (diffId, created) => parent.Config with
            {
                Created = created,
                Author = request.Author.Length > 0 ? request.Author : null,
                Config = config,
                RootFs = new ImageRootFs { DiffIds = [.. parent.Config.RootFs.DiffIds, diffId] },
                History = [.. parent.Config.History ?? [], History(created, ("created_by", command), ("author", request.Author), ("comment", request.Comment))],
            },
            name,
            parent.Id,
            cancellationToken);
        if (name is not null)
        {
            Happened?.Invoke(new ImageEvent("tag", image.Id, name.ToString()));
        }

        return image;
    }

    private async Task<ImageRecord> AddLayerAsync(
        Func<Stream, Task> write, Func<string, DateTimeOffset, ImageConfigFile> describe, ImageReference? name, string parent, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        var incoming = Incoming() + ".tar";
        var brought = new List<string>();
        try
        {
            await using (var file = new FileStream(incoming, FileMode.Create, FileAccess.Write))
            {
                await write(file);
            }

            var diffId = await OnThread(() => Layers.Add(File.OpenRead(incoming), null, cancellationToken));
            brought.Add(diffId);
            var config = describe(diffId, _time.GetUtcNow());
            var id = Add(JsonSerializer.SerializeToUtf8Bytes(config, ImageJson.Plain.ImageConfigFile), name is null ? [] : [name], null, parent);
            return _images[id];
        }
        catch (IOException e) when (ImageException.IsNoSpace(e))
        {
            throw ImageException.NoSpace(_folder, e);
        }
        finally
        {
            FileTree.Remove(incoming);
            TakeBack(brought);
            _writing.Release();
        }
    }

    private static JsonElement History(DateTimeOffset created, params ReadOnlySpan<(string Key, string Value)> notes)
    {
        var entry = new Dictionary<string, string> { ["created"] = created.ToString("O") };
        foreach (var (key, value) in notes)
        {
            if (value.Length > 0)
            {
                entry.Add(key, value);
            }
        }

        return JsonSerializer.SerializeToElement(entry, ImageJson.Default.IReadOnlyDictionaryStringString);
    }

    private static ImageReference? ParseTag(string? repository, string? tag) =>
        string.IsNullOrEmpty(repository) ? null : ParseTag(string.IsNullOrEmpty(tag) ? repository : $"{repository}:{tag}");

    /// <summary>Registers an image whose layers came one by one; null when one is not there any more.</summary>
    /// <remarks><paramref name="manifests"/> lead from what the name stands for to the configuration. Without any the image gets no name.</remarks>
    internal async Task<ImageRecord?> AddPulledAsync(byte[] configJson, ImageReference name, IReadOnlyList<byte[]> manifests, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            if (!ParseConfig(configJson).RootFs.DiffIds.All(Layers.Contains))
            {
                return null;
            }

            Manifests.Add(Digest(configJson), manifests);
            var id = manifests.Count == 0 ? Add(configJson, [], null) : Add(configJson, name.Digest is null ? [name] : [], $"{name.Repository}@{Digest(manifests[0])}");
            Happened?.Invoke(new ImageEvent("pull", name.ToString(), name.Repository));
            return _images[id];
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Gives an image one more name by content, that of a registry which has it now.</summary>
    internal async Task AddDigestAsync(string id, string repoDigest, byte[] manifest, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            if (_images.TryGetValue(id, out var image) && !image.RepoDigests.Contains(repoDigest))
            {
                Manifests.Add(id, [manifest]);
                Save(_images.SetItem(id, image with { RepoDigests = [.. image.RepoDigests, repoDigest] }));
            }
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Deletes those of the layers that came to no image.</summary>
    internal async Task TakeBackAsync(IEnumerable<string> layers)
    {
        await _writing.WaitAsync();
        try
        {
            TakeBack(layers);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Tells of what somebody else did with an image.</summary>
    internal void Report(ImageEvent happened) => Happened?.Invoke(happened);

    private static async Task ReceiveAsync(Stream archive, string path, CancellationToken cancellationToken)
    {
        await using var file = new FileStream(path, FileMode.Create, FileAccess.Write);
        await archive.CopyToAsync(file, cancellationToken);
    }

    // Unpacking is hashing and file writing all the way: it gets a thread of its own.
    internal static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private string Incoming() => Path.Combine(_folder, "incoming-" + Guid.NewGuid().ToString("N"));

    private List<LoadedImage> Load(string incoming, List<string> brought, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(incoming, OwnerOnly);
        var archive = new ImageArchive(incoming);
        using (var outer = LayerStore.Decompress(File.OpenRead(incoming + ".tar")))
        {
            archive.Unpack(outer, cancellationToken);
        }

        File.Delete(incoming + ".tar");
        var loaded = new List<LoadedImage>();
        foreach (var image in archive.Images())
        {
            var config = ParseConfig(image.ConfigJson);
            if (config.RootFs.DiffIds.Count != image.Layers.Count)
            {
                throw new ImageException(ImageError.Invalid, $"the image has {image.Layers.Count} layers, but its configuration names {config.RootFs.DiffIds.Count}");
            }

            foreach (var (diffId, file) in config.RootFs.DiffIds.Zip(image.Layers))
            {
                if (!Layers.Contains(diffId))
                {
                    brought.Add(Layers.Add(archive.Open(file), diffId, cancellationToken));
                }
            }

            var names = image.Names.Select(ParseTag).ToList();
            var id = Add(image.ConfigJson, names, null);
            Happened?.Invoke(new ImageEvent("load", id, names.FirstOrDefault()?.ToString() ?? id));
            loaded.AddRange(names.Count == 0 ? [new LoadedImage(id, null)] : names.Select(n => new LoadedImage(id, n.FamiliarTag)));
        }

        return loaded;
    }

    /// <summary>Registers an image whose layers are all there. The caller holds the writing lock.</summary>
    private string Add(byte[] configJson, IReadOnlyList<ImageReference> names, string? repoDigest, string parent = "")
    {
        var id = Digest(configJson);
        var old = _images.GetValueOrDefault(id);
        var digests = repoDigest is null ? old?.RepoDigests ?? [] : (old?.RepoDigests ?? []).Append(repoDigest).Distinct(StringComparer.Ordinal);
        DurableFile.Replace(ConfigPath(id), configJson, DurableFile.Public);
        try
        {
            var record = Record(id, configJson, new RepositoryEntry { RepoTags = old?.RepoTags ?? [], RepoDigests = [.. digests], Parent = old?.Parent ?? parent });
            Save(names.Aggregate(_images.SetItem(id, record), (images, name) => WithName(images, id, name)));
            return id;
        }
        catch when (old is null)
        {
            File.Delete(ConfigPath(id));
            throw;
        }
    }

    /// <summary>Deletes those of the layers, which somebody brought, that came to no image. The caller holds the writing lock.</summary>
    private void TakeBack(IEnumerable<string> layers)
    {
        var used = _images.Values.SelectMany(image => image.Config.RootFs.DiffIds).ToHashSet(StringComparer.Ordinal);
        foreach (var layer in layers.Where(layer => !used.Contains(layer)))
        {
            Layers.Remove(layer);
        }
    }
}
