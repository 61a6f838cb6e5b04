using System.IO.Pipelines;
using System.Text.Json;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>One load, import or commit, under the store's lock. Disposing removes its temporary files and unused layers.</summary>
internal sealed class ImageImport(ImageCatalog catalog) : IDisposable
{
    private readonly string _folder = Path.Combine(catalog.Folder, "incoming-" + Guid.NewGuid().ToString("N"));
    private readonly List<string> _layers = [];

    private readonly Pipe _pipe = new(
        new PipeOptions(pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, minimumSegmentSize: 64 << 10));

    public static JsonElement History(DateTimeOffset created, params ReadOnlySpan<(string Key, string Value)> notes)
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

    /// <summary>Reads an archive while it is written. A failure of the writer counts before any that it causes in the reader.</summary>
    /// <param name="write">Writes the archive.</param>
    /// <param name="add">Blocks. <see cref="AddLayer"/> and <see cref="Load"/> return only after the whole archive.</param>
    public async Task<T> ReceiveAsync<T>(Func<Stream, Task> write, Func<ImageImport, T> add)
    {
        var adding = OwnThread.RunAsync(() =>
        {
            try
            {
                return add(this);
            }
            finally
            {
                // The rest is discarded, so that a client can finish its request and hear the error.
                _pipe.Reader.Complete();
            }
        });
        try
        {
            await write(_pipe.Writer.AsStream(leaveOpen: true));
        }
        catch (Exception failure)
        {
            await _pipe.Writer.CompleteAsync(new IOException("the archive was cut off", failure));
            await ((Task)adding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await _pipe.Writer.CompleteAsync();
        return await adding;
    }

    /// <summary>Unpacks the received archive as a layer, and returns its digest. Blocks.</summary>
    public string AddLayer(CancellationToken cancellationToken)
    {
        _layers.Add(catalog.Layers.Add(Archive(), null, cancellationToken));
        Archive().CopyTo(Stream.Null);
        return _layers[^1];
    }

    /// <summary>Blocks.</summary>
    public void AddMissingLayer(string diffId, Func<Stream> open, CancellationToken cancellationToken)
    {
        if (!catalog.Layers.Contains(diffId))
        {
            _layers.Add(catalog.Layers.Add(open(), diffId, cancellationToken));
        }
    }

    /// <summary>Adds the images in the received archive. Blocks.</summary>
    public List<LoadedImage> Load(
        Registry.Platform? platform, Action<ImageEvent> report, CancellationToken cancellationToken, bool takesAnyPlatform = false)
    {
        Directory.CreateDirectory(_folder, LayerStore.OwnerOnly);
        var archive = new ImageArchive(_folder) { TakesAnyPlatform = takesAnyPlatform };
        archive.Unpack(Archive(), cancellationToken);
        Archive().CopyTo(Stream.Null);
        var loaded = new List<LoadedImage>();
        var parents = new Dictionary<string, string?>();
        foreach (var image in archive.Images())
        {
            var config = ImageStore.ParseConfig(image.ConfigJson);
            if (platform?.Takes(Registry.Platform.Of(config)) == false)
            {
                continue;
            }

            if (config.RootFs.DiffIds.Count != image.Layers.Count)
            {
                throw new ImageException(ImageError.Invalid, $"the image has {image.Layers.Count} layers, but its configuration names {config.RootFs.DiffIds.Count}");
            }

            foreach (var (diffId, file) in config.RootFs.DiffIds.Zip(image.Layers))
            {
                AddMissingLayer(diffId, () => archive.Open(file), cancellationToken);
            }

            var names = image.Names.Select(ImageStore.ParseTag).ToList();
            var before = names.ConvertAll(name => catalog.Images.Values.FirstOrDefault(one => ImageCatalog.HasName(one, name))?.Id);
            var id = catalog.Add(image.ConfigJson, names, null).Id;
            parents[id] = image.Parent;
            report(new ImageEvent("load", id, names.FirstOrDefault()?.ToString() ?? id));
            loaded.AddRange(names.Count == 0 ? [new LoadedImage(id, null)]
                : names.Zip(before, (name, old) => new LoadedImage(id, name.FamiliarTag) { Replaced = old == id ? null : old }));
        }

        foreach (var (id, parent) in parents.Where(pair => parents.ContainsKey(pair.Value ?? "")))
        {
            catalog.SetParent(id, parent!);
        }

        return platform is null || loaded.Count > 0 ? loaded
            : throw new ImageException(ImageError.NotFound, $"the archive has no image for the platform {platform}");
    }

    public void Dispose()
    {
        FileTree.Remove(_folder);
        catalog.RemoveUnused(_layers);
    }

    private Stream Archive() => _pipe.Reader.AsStream(leaveOpen: true);
}
