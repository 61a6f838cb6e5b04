using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Images in a folder: configuration documents under <c>images/configs</c>, registries' manifests under <c>images/manifests</c>, names in <c>images/repositories.json</c>, unpacked
/// layers under <c>layers/</c>. Readers see snapshots; writers wait for each other. Only the first process that opens a folder may change
/// it. In another one, and in an instance that has missed a change, a change throws <see cref="ImageException"/>.
/// </summary>
public sealed class ImageStore : IImageStore, IDisposable
{
    private readonly TimeProvider _time;
    private readonly SemaphoreSlim _writing = new(1);
    private readonly ImageCatalog _catalog;
    private readonly KeptImages _kept;
    private readonly ConcurrentDictionary<(string Id, object Holder), bool> _holds = [];

    /// <summary>Opens or creates the store under <paramref name="stateFolder"/>. An image of which something is damaged or missing is left out, and the log says so.</summary>
    public ImageStore(string stateFolder, TimeProvider? time = null, ILogger? logger = null)
    {
        _time = time ?? TimeProvider.System;
        _catalog = new ImageCatalog(Path.GetFullPath(stateFolder), logger ?? NullLogger.Instance);
        _kept = new KeptImages(_catalog.Folder, logger ?? NullLogger.Instance);
    }

    /// <summary>Whether a container uses the image of that id; the executor sets it. Such an image is not deleted.</summary>
    public Func<string, bool> IsInUse { get; set; } = _ => false;

    /// <summary>Called when a pull has run out of space. It returns true if it has made room.</summary>
    public Func<CancellationToken, Task<bool>> MakeRoom { get; set; } = _ => Task.FromResult(false);

    /// <summary>An image came, went or changed its names. Handlers must not block.</summary>
    public event Action<ImageEvent>? Happened;

    /// <summary>Whether a container with an unreadable record may use the image. Only a removal by name deletes it then.</summary>
    internal Func<string, bool> IsProtected { get; set; } = _ => false;

    /// <summary>
    /// <see cref="Protocol.ImageSharing.KeyOfId"/> of the images without a registry that the swarm needs, which no prune removes. Null
    /// while no manager says so. The last list then still protects its images.
    /// </summary>
    internal IReadOnlySet<ulong>? KeptKeys
    {
        get => Volatile.Read(ref field);
        set
        {
            if (value is not null)
            {
                _kept.Set(value);
            }

            Volatile.Write(ref field, value);
        }
    }

    /// <summary>Configuration files of the images that are left out because a layer is missing or damaged.</summary>
    public IReadOnlyList<string> IncompleteImages => _catalog.Incomplete;

    internal string Folder => _catalog.Folder;

    internal LayerStore Layers => _catalog.Layers;

    internal ManifestStore Manifests => _catalog.Manifests;

    /// <summary>Completes at the next change of images or their names.</summary>
    internal Task Changed => _catalog.Changed;

    internal bool IsKept(string id) => _kept.Contains(id);

    /// <summary>Whether the image may only seem unused, because a container's record or the list of names is unreadable.</summary>
    internal bool IsInDoubt(ImageRecord image) => IsProtected(image.Id) || (image.RepoTags.Count == 0 && _catalog.HasLostNames);

    /// <summary>The node has left its swarm.</summary>
    internal void ForgetKept() => _kept.Set(new HashSet<ulong>());

    /// <summary>Leaves the folder to other processes.</summary>
    public void Dispose()
    {
        _catalog.Dispose();
        _writing.Dispose();
    }

    /// <inheritdoc />
    public IReadOnlyList<ImageRecord> List() => [.. _catalog.Images.Values.OrderByDescending(i => i.Config.Created ?? DateTimeOffset.MinValue)];

    /// <inheritdoc />
    public ImageRecord? Find(string reference) => _catalog.Find(reference);

    /// <inheritdoc />
    public ImageRecord Inspect(string reference) =>
        Find(reference) ?? throw new ImageException(ImageError.NotFound, $"No such image: {ImageReference.Familiar(reference)}");

    /// <inheritdoc />
    public async Task TagAsync(string reference, string target, CancellationToken cancellationToken)
    {
        var name = ParseTag(target);
        using var turn = await LockAsync(cancellationToken);
        var id = Inspect(reference).Id;
        _catalog.Tag(id, name, _time.GetUtcNow());
        Report(new ImageEvent("tag", id, name.ToString()));
    }

    /// <inheritdoc />
    public async Task<IReadOnlyList<RemovedImage>> RemoveAsync(string reference, bool force, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        return new ImageRemover(this, _catalog).Remove(reference, force);
    }

    /// <inheritdoc />
    public async Task<PrunedImages> PruneAsync(Func<ImageRecord, bool> isUnwanted, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        return new ImageRemover(this, _catalog).Prune(isUnwanted, cancellationToken);
    }

    /// <inheritdoc />
    public Task<IReadOnlyList<LoadedImage>> LoadAsync(Stream archive, CancellationToken cancellationToken) =>
        LoadAsync(archive, null, cancellationToken);

    /// <inheritdoc />
    public async Task<IReadOnlyList<LoadedImage>> LoadAsync(
        Stream archive, Registry.Platform? platform, CancellationToken cancellationToken) =>
        await ReceiveAsync(
            file => archive.CopyToAsync(file, cancellationToken),
            import => import.Load(platform, Report, cancellationToken), cancellationToken);

    /// <summary>Loads an archive that a builder writes. Of several platforms it takes this machine's, or else the first.</summary>
    internal Task<List<LoadedImage>> LoadBuiltAsync(Func<Stream, Task> write, CancellationToken cancellationToken) =>
        ReceiveAsync(write, import => import.Load(null, Report, cancellationToken, takesAnyPlatform: true), cancellationToken);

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
            Report(new ImageEvent("save", id, id));
        }

        return new SavedImages(Layers, [.. names.Select(one => Inspect(one.Key) with { RepoTags = [.. one.Value.Where(tag => tag.Length > 0)] })]);
    }

    /// <inheritdoc />
    public Task<ImageRecord> ImportAsync(
        Stream archive, string? repository, string? tag, IEnumerable<string> changes, string? message,
        CancellationToken cancellationToken) =>
        ImportAsync(archive, repository, tag, changes, message, null, cancellationToken);

    /// <inheritdoc />
    public async Task<ImageRecord> ImportAsync(
        Stream archive, string? repository, string? tag, IEnumerable<string> changes, string? message, Registry.Platform? platform,
        CancellationToken cancellationToken)
    {
        if (platform is { Os: not "linux" })
        {
            throw new ImageException(ImageError.Invalid, $"operating system is not supported: {platform.Os}");
        }

        var name = ParseTag(repository, tag);
        var defaults = ImageChanges.Apply(new ImageConfig(), changes, IsSignal);
        var image = await AddLayerAsync(
            file => archive.CopyToAsync(file, cancellationToken),
            (diffId, created) => new ImageConfigFile
            {
                Architecture = platform?.Architecture ?? Platforms.GoArchitecture,
                Variant = platform?.Variant,
                Comment = message ?? "Imported from -",
                Os = "linux",
                Created = created,
                Config = defaults,
                RootFs = new ImageRootFs { DiffIds = [diffId] },
                History = [ImageImport.History(created, ("comment", message ?? "Imported from -"))],
            },
            name,
            parent: "",
            cancellationToken);
        Report(new ImageEvent("import", image.Id, name?.ToString() ?? image.Id));
        return image;
    }

    /// <summary>Adds a built image, with the event <c>create</c>, and returns its ID.</summary>
    /// <param name="configJson">Its configuration document.</param>
    /// <param name="openLayer">Opens the archive of a layer that the store lacks.</param>
    /// <param name="parent">The ID of the image that it was built from; may be empty.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    internal Task<string> AddBuiltAsync(
        byte[] configJson, Func<string, Stream> openLayer, string parent, CancellationToken cancellationToken) => ReceiveAsync(
        _ => Task.CompletedTask,
        import =>
        {
            foreach (var diffId in ParseConfig(configJson).RootFs.DiffIds)
            {
                import.AddMissingLayer(diffId, () => openLayer(diffId), cancellationToken);
            }

            var id = _catalog.Add(configJson, [], null).Id;
            _catalog.SetParent(id, parent);
            Report(new ImageEvent("create", id, id));
            return id;
        },
        cancellationToken);

    /// <summary>Keeps an image from being deleted, as a container would, until <see cref="Release"/> for the same holder.</summary>
    internal async Task HoldAsync(string id, object holder, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        using var turn = new Turn(_writing);
        _holds[(Inspect(id).Id, holder)] = true;
    }

    internal void Release(object holder)
    {
        foreach (var hold in _holds.Keys.Where(hold => hold.Holder == holder))
        {
            _holds.TryRemove(hold, out _);
        }
    }

    internal bool IsUsedOrHeld(string id) => IsInUse(id) || _holds.Keys.Any(hold => hold.Id == id);

    /// <summary>Sets <see cref="ImageRecord.IsDeploymentBuild"/>.</summary>
    internal async Task MarkDeploymentBuildAsync(string reference, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        if (Inspect(reference) is { IsDeploymentBuild: false } image)
        {
            _catalog.Update(image with { IsDeploymentBuild = true });
        }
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
        var own = defaults(parent.Config.Config ?? new ImageConfig());
        var config = ImageChanges.Merge(ImageChanges.Apply(request.Config ?? own, request.Changes, IsSignal), own);
        var image = await AddLayerAsync(
            file => OwnThread.RunAsync(() =>
            {
                write(file);
                return true;
            }),
            (diffId, created) => parent.Config with
            {
                Created = created,
                Author = request.Author.Length > 0 ? request.Author : null,
                Comment = request.Comment.Length > 0 ? request.Comment : null,
                Config = config,
                RootFs = new ImageRootFs { DiffIds = [.. parent.Config.RootFs.DiffIds, diffId] },
                History = [.. parent.Config.History ?? [], ImageImport.History(created, ("created_by", command), ("author", request.Author), ("comment", request.Comment))],
            },
            name,
            parent.Id,
            cancellationToken);
        Report(new ImageEvent("create", image.Id, image.Id));
        if (name is not null)
        {
            Report(new ImageEvent("tag", image.Id, name.ToString()));
        }

        return image;
    }

    /// <summary>Registers an image whose layers came one by one; null when one is not there any more.</summary>
    /// <remarks><paramref name="manifests"/> lead from what the name stands for to the configuration.
    /// Without any the image gets no name, unless the name's digest is the image's own ID.</remarks>
    internal async Task<ImageRecord?> AddPulledAsync(byte[] configJson, ImageReference name, IReadOnlyList<byte[]> manifests, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        if (!ParseConfig(configJson).RootFs.DiffIds.All(Layers.Contains))
        {
            return null;
        }

        Manifests.Add(Digest(configJson), manifests);
        var image = manifests.Count == 0
            ? _catalog.Add(configJson, [], name.Digest == Digest(configJson) ? $"{name.Repository}@{name.Digest}" : null)
            : _catalog.Add(configJson, name.Digest is null ? [name] : [], $"{name.Repository}@{Digest(manifests[0])}");
        Report(new ImageEvent("pull", name.ToString(), name.Repository));
        return image;
    }

    /// <summary>Gives an image one more name by content, that of a registry which has it now.</summary>
    internal async Task AddDigestAsync(string id, string repoDigest, byte[]? manifest, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        if (_catalog.Images.TryGetValue(id, out var image) && !image.RepoDigests.Contains(repoDigest))
        {
            Manifests.Add(id, manifest is null ? [] : [manifest]);
            _catalog.Update(image with { RepoDigests = [.. image.RepoDigests, repoDigest] });
        }
    }

    /// <summary>Deletes those of the layers that came to no image.</summary>
    internal async Task TakeBackAsync(IEnumerable<string> layers)
    {
        using var turn = await LockAsync(CancellationToken.None);
        _catalog.RemoveUnused(layers);
    }

    internal void Report(ImageEvent happened) => Happened?.Invoke(happened);

    internal static ImageConfigFile ParseConfig(byte[] json)
    {
        ImageConfigFile config;
        try
        {
            config = JsonSerializer.Deserialize(json, ImageJson.Default.ImageConfigFile)!;
        }
        catch (JsonException e)
        {
            throw new ImageException(ImageError.Invalid, $"the image's configuration is not the JSON it should be: {e.Message}", e);
        }

        return config?.RootFs.DiffIds.All(ImageReference.IsDigest) == true ? config
            : throw new ImageException(ImageError.Invalid, "the image's configuration names no layers by sha256 digest");
    }

    internal static string Digest(ReadOnlySpan<byte> bytes) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(bytes));

    internal static ImageReference ParseTag(string text)
    {
        if (!ImageReference.TryParse(text, out var name, out var error))
        {
            throw new ImageException(ImageError.Invalid, error);
        }

        if (name.Repository == "sha256")
        {
            throw new ImageException(ImageError.Invalid, "refusing to create an ambiguous tag using digest algorithm as name");
        }

        return name is { Digest: null, Tag: not null } ? name : throw new ImageException(ImageError.Invalid, "refusing to create a tag with a digest reference");
    }

    private static ImageReference? ParseTag(string? repository, string? tag) =>
        string.IsNullOrEmpty(repository) ? null : ParseTag(string.IsNullOrEmpty(tag) ? repository : $"{repository}:{tag}");

    private Task<ImageRecord> AddLayerAsync(
        Func<Stream, Task> write, Func<string, DateTimeOffset, ImageConfigFile> describe, ImageReference? name, string parent,
        CancellationToken cancellationToken)
    {
        return ReceiveAsync(write, Add, cancellationToken);

        ImageRecord Add(ImageImport import)
        {
            var config = describe(import.AddLayer(cancellationToken), _time.GetUtcNow());
            var json = JsonSerializer.SerializeToUtf8Bytes(config, ImageJson.Plain.ImageConfigFile);
            return _catalog.Add(json, name is null ? [] : [name], null, parent, name is null ? null : config.Created);
        }
    }

    private async Task<T> ReceiveAsync<T>(Func<Stream, Task> write, Func<ImageImport, T> add, CancellationToken cancellationToken)
    {
        using var turn = await LockAsync(cancellationToken);
        using var import = new ImageImport(_catalog);
        try
        {
            return await import.ReceiveAsync(write, add);
        }
        catch (IOException e) when (ImageException.IsNoSpace(e))
        {
            throw ImageException.NoSpace(_catalog.Folder, e);
        }
    }

    private async Task<Turn> LockAsync(CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            _catalog.RequireWritable();
            return new Turn(_writing);
        }
        catch
        {
            _writing.Release();
            throw;
        }
    }

    private sealed class Turn(SemaphoreSlim writing) : IDisposable
    {
        public void Dispose() => writing.Release();
    }

    internal static bool IsSignal(string text) => SignalNames.TryParse(text, out _);
}
