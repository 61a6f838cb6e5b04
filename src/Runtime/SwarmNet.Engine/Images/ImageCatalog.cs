using System.Text.Json;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using Snapshot = System.Collections.Immutable.ImmutableDictionary<string, SwarmNet.Engine.Images.ImageRecord>;

namespace SwarmNet.Engine.Images;

/// <summary>Which images exist and under which names. Writers hold the store's lock.</summary>
internal sealed partial class ImageCatalog : IDisposable
{
    private readonly ILogger _logger;
    private readonly StoreOwnership _ownership;

    // Listed images that could not be loaded at the start, with their layers where those are known. Never changed afterwards.
    private readonly Dictionary<string, (RepositoryEntry Names, IReadOnlyList<string>? Layers)> _unreadable = [];

    // The list of images as this instance last read or wrote it.
    private byte[] _stored = [];
    private Snapshot _images;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ImageCatalog(string stateFolder, ILogger logger)
    {
        _logger = logger;
        Folder = Path.Combine(stateFolder, "images");
        Directory.CreateDirectory(ConfigFolder, LayerStore.OwnerOnly);
        Layers = new LayerStore(Path.Combine(stateFolder, "layers")) { RequireOwnership = RequireOwnership };
        Manifests = new ManifestStore(Path.Combine(Folder, "manifests"));
        _ownership = new StoreOwnership(Folder);
        try
        {
            // What looks left over may be the work in progress of another process.
            var isOwner = _ownership.TryAcquire();
            if (isOwner)
            {
                Array.ForEach(Directory.GetFileSystemEntries(Folder, "incoming-*"), FileTree.Remove);
                Layers.RemoveIncoming();
            }

            _images = Read();
            if (isOwner)
            {
                RemoveUnlisted();
            }
        }
        catch
        {
            _ownership.Dispose();
            throw;
        }
    }

    public string Folder { get; }

    public LayerStore Layers { get; }

    public ManifestStore Manifests { get; }

    public Snapshot Images => _images;

    public Task Changed => Volatile.Read(ref _changed).Task;

    public IReadOnlyList<string> Incomplete => [.. Unreadable(_images).Select(ConfigPath).Where(StoredPath.IsFile)];

    private string ConfigFolder => Path.Combine(Folder, "configs");

    /// <summary>Whether the list of names was unreadable, so that an image without a tag may have had one.</summary>
    public bool HasLostNames => DamagedFiles.Exist(RepositoryPath);

    private string RepositoryPath => Path.Combine(Folder, "repositories.json");

    public void Dispose() => _ownership.Dispose();

    /// <summary>Throws if a change could undo that of another process or instance.</summary>
    public void RequireWritable()
    {
        RequireOwnership();
        if (StoredPath.IsFile(RepositoryPath) && !File.ReadAllBytes(RepositoryPath).AsSpan().SequenceEqual(_stored))
        {
            throw new ImageException(
                ImageError.Conflict,
                $"{RepositoryPath} was changed by something else since the store was opened: open the store again, or restart its program");
        }
    }

    public ImageRecord? Find(string reference)
    {
        var images = _images;
        if (images.TryGetValue(reference, out var byId))
        {
            return byId;
        }

        // The digest of an index can name images for several platforms.
        if (ImageReference.TryParse(reference, out var name, out _)
            && images.Values.Where(i => HasName(i, name)).MaxBy(i => i.Config.Architecture == Platforms.GoArchitecture) is { } byName)
        {
            return byName;
        }

        var prefix = reference.StartsWith("sha256:", StringComparison.Ordinal) ? reference : "sha256:" + reference;
        if (prefix.Length <= "sha256:".Length || !prefix["sha256:".Length..].All(char.IsAsciiHexDigitLower))
        {
            return null;
        }

        var byPrefix = images.Values.Where(i => i.Id.StartsWith(prefix, StringComparison.Ordinal)).Take(2).ToList();
        return byPrefix.Count < 2 ? byPrefix.FirstOrDefault()
            : throw new ImageException(ImageError.Invalid, $"multiple images match the prefix {reference}: give more digits");
    }

    // With a digest only content counts: a digest of the registry, or the image's own id.
    public static bool HasName(ImageRecord image, ImageReference name) => name.Digest is { } digest
        ? image.Id == digest || image.RepoDigests.Contains($"{name.Repository}@{digest}")
        : image.RepoTags.Contains(name.FamiliarTag!);

    /// <summary>Registers an image whose layers are all there.</summary>
    public ImageRecord Add(
        byte[] configJson, IReadOnlyList<ImageReference> names, string? repoDigest, string parent = "", DateTimeOffset? tagTime = null)
    {
        var id = ImageStore.Digest(configJson);
        var old = _images.GetValueOrDefault(id);
        var digests = repoDigest is null ? old?.RepoDigests ?? [] : (old?.RepoDigests ?? []).Append(repoDigest).Distinct();
        DurableFile.Replace(ConfigPath(id), configJson, DurableFile.Public);
        try
        {
            var record = Record(id, configJson, new RepositoryEntry
            {
                RepoTags = old?.RepoTags ?? [],
                RepoDigests = [.. digests],
                Parent = old?.Parent ?? parent,
                CanBePulled = repoDigest is not null && old?.CanBePulled != false,
                IsDeploymentBuild = old?.IsDeploymentBuild == true,
                LastTagTime = tagTime ?? old?.LastTagTime,
            });
            Save(names.Aggregate(_images.SetItem(id, record), (images, name) => WithName(images, id, name)));
            return _images[id];
        }
        catch when (!_images.ContainsKey(id))
        {
            File.Delete(ConfigPath(id));
            throw;
        }
    }

    public void Tag(string id, ImageReference name, DateTimeOffset now) =>
        Save(WithName(_images.SetItem(id, _images[id] with { CanBePulled = false, LastTagTime = now }), id, name));

    /// <summary>Does nothing unless the image has no parent yet and a longer history than this one, so there are no cycles.</summary>
    public void SetParent(string id, string parentId)
    {
        if (_images[id] is { Parent: "" } image && _images.TryGetValue(parentId, out var parent)
            && image.Config.History?.Count > (parent.Config.History?.Count ?? 0))
        {
            Update(image with { Parent = parentId });
        }
    }

    public void Update(ImageRecord image) => Save(_images.SetItem(image.Id, image));

    /// <summary>Deletes an image, and returns the layers that went with it.</summary>
    public List<string> Delete(ImageRecord image)
    {
        Save(_images.Remove(image.Id), deleted: image.Id);
        File.Delete(ConfigPath(image.Id));
        Manifests.Remove(image.Id);
        return [.. RemoveUnused(image.MountedLayers).Intersect(image.Config.RootFs.DiffIds)];
    }

    /// <summary>Deletes and returns those of the layers that no image has.</summary>
    public List<string> RemoveUnused(IEnumerable<string> layers)
    {
        var unused = layers.Except(_images.Values.SelectMany(image => image.MountedLayers))
            .Where(layer => Unreadable(_images).All(id => _unreadable[id].Layers?.Contains(layer) == false)).ToList();
        unused.ForEach(Layers.Remove);
        return unused;
    }

    private static Snapshot WithName(Snapshot images, string id, ImageReference name)
    {
        var tag = name.FamiliarTag!;
        foreach (var other in images.Values.Where(i => i.Id != id && i.RepoTags.Contains(tag)))
        {
            images = images.SetItem(other.Id, other with { RepoTags = [.. other.RepoTags.Where(t => t != tag)] });
        }

        return images[id].RepoTags.Contains(tag) ? images : images.SetItem(id, images[id] with { RepoTags = [.. images[id].RepoTags, tag] });
    }

    private string ConfigPath(string id) => Path.Combine(ConfigFolder, id["sha256:".Length..] + ".json");

    private Snapshot Read()
    {
        var repositories = DurableFile.Read(
            RepositoryPath,
            json =>
            {
                _stored = json;
                return JsonSerializer.Deserialize(json, ImageJson.Default.RepositoryFile);
            },
            _logger,
            "The images of this node have lost their names: tag or load them again.") ?? Nameless();
        var configs = new Dictionary<string, byte[]>();
        foreach (var id in repositories.Images.Keys)
        {
            var json = DurableFile.Read(
                ConfigPath(id), json => ImageStore.Digest(json) == id ? json : throw new InvalidDataException("its digest is another"), _logger, $"Load the image {id} again.");
            if (json is not null)
            {
                configs.Add(id, json);
            }
        }

        Layers.Adopt(configs.Values.SelectMany(json => ImageStore.ParseConfig(json).RootFs.DiffIds));
        var images = Snapshot.Empty;
        foreach (var (id, names) in repositories.Images)
        {
            // Without its layers an image cannot run: it is as if it had never been loaded.
            if (configs.TryGetValue(id, out var json) && ImageStore.ParseConfig(json).RootFs.DiffIds.All(Layers.Contains))
            {
                images = images.SetItem(id, Record(id, json, names));
            }
            else
            {
                _unreadable[id] = (names, json is null ? null : ImageStore.ParseConfig(json).RootFs.DiffIds);
                LogIncomplete(id, string.Join(", ", names.RepoTags));
            }
        }

        return images;
    }

    private void RemoveUnlisted()
    {
        Manifests.RemoveOthers(_images.Keys.Concat(_unreadable.Keys));
        if (_unreadable.Count == 0)
        {
            // What a pull or a load had brought when it was cut off. Where an image is damaged nobody knows which layers its containers use.
            Layers.RemoveOthers(_images.Values.SelectMany(image => image.MountedLayers).ToHashSet(StringComparer.Ordinal));
        }
    }

    private void RequireOwnership()
    {
        HelperProcess.ExitIfUnhandled();
        if (!_ownership.TryAcquire())
        {
            throw new ImageException(
                ImageError.Conflict, $"another process has opened the image store in {Folder}: stop that one, or use another folder");
        }
    }

    /// <summary>All images whose configurations are there, for want of a list; none in a new store.</summary>
    private RepositoryFile Nameless() => new()
    {
        Images = Directory.GetFiles(ConfigFolder, "*.json").Concat(Directory.GetFiles(ConfigFolder, "*.json.damaged"))
            .Select(path => "sha256:" + Path.GetFileName(path).Split('.')[0]).Distinct().ToDictionary(id => id, _ => new RepositoryEntry()),
    };

    /// <summary>An unreadable image stays listed and keeps its layers until it is loaded again or its file is deleted.</summary>
    private IEnumerable<string> Unreadable(Snapshot images) =>
        _unreadable.Keys.Where(id => !images.ContainsKey(id) && (StoredPath.IsFile(ConfigPath(id)) || StoredPath.IsFile(ConfigPath(id) + ".damaged")));

    private ImageRecord Record(string id, byte[] json, RepositoryEntry names)
    {
        var config = ImageStore.ParseConfig(json);
        var sizes = config.RootFs.DiffIds.Select(Layers.SizeBytes).ToList();
        return new ImageRecord(id, names.RepoTags, names.RepoDigests, sizes.Sum(), config, json)
        {
            LayerBytes = sizes,
            Parent = names.Parent ?? "",
            CanBePulled = names.CanBePulled,
            IsDeploymentBuild = names.IsDeploymentBuild,
            LastTagTime = names.LastTagTime,
            MountedLayers = Layers.Stack(config.RootFs.DiffIds),
        };
    }

    private void Save(Snapshot images, string deleted = "")
    {
        var kept = Unreadable(images).Where(id => id != deleted).Select(id => KeyValuePair.Create(id, _unreadable[id].Names with
        {
            RepoTags = [.. _unreadable[id].Names.RepoTags.Except(images.Values.SelectMany(image => image.RepoTags))],
        }));
        var file = new RepositoryFile
        {
            Images = images.ToDictionary(i => i.Key, i => new RepositoryEntry
            {
                RepoTags = i.Value.RepoTags,
                RepoDigests = i.Value.RepoDigests,
                Parent = i.Value.Parent,
                CanBePulled = i.Value.CanBePulled,
                IsDeploymentBuild = i.Value.IsDeploymentBuild,
                LastTagTime = i.Value.LastTagTime,
            }).Concat(kept).ToDictionary(),
        };
        var json = JsonSerializer.SerializeToUtf8Bytes(file, ImageJson.Default.RepositoryFile);
        DurableFile.ReplaceUnsynced(RepositoryPath, json, DurableFile.Public);

        // The new list is in place even if the folder's sync fails, so nobody may delete what it names.
        _stored = json;
        _images = images;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        DurableFile.SyncFolder(Folder);
    }

    [LoggerMessage(4121, LogLevel.Error, "Something of the image {Id} ({Names}) is missing on this node: load it again.")]
    private partial void LogIncomplete(string id, string names);
}
