using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Images in a folder: configuration documents under <c>images/configs</c>, registries' manifests under <c>images/manifests</c>, names in <c>images/repositories.json</c>, unpacked
/// layers under <c>layers/</c>. One process at a time. Readers see snapshots; writers wait for each other.
/// </summary>
public sealed partial class ImageStore : IImageStore, IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _folder;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _writing = new(1);
    private ImmutableDictionary<string, ImageRecord> _images;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Opens or creates the store under <paramref name="stateFolder"/>. An image of which something is damaged or missing is left out, and the log says so.</summary>
    public ImageStore(string stateFolder, TimeProvider? time = null, ILogger? logger = null)
    {
        _logger = logger ?? NullLogger.Instance;
        _folder = Path.Combine(stateFolder, "images");
        _time = time ?? TimeProvider.System;
        Directory.CreateDirectory(ConfigFolder, OwnerOnly);
        foreach (var left in Directory.GetFileSystemEntries(_folder, "incoming-*"))
        {
            FileTree.Remove(left);
        }

        Layers = new LayerStore(Path.Combine(stateFolder, "layers"));
        _images = Read();
        Manifests = new ManifestStore(Path.Combine(_folder, "manifests"));
        Manifests.RemoveOthers(_images.Keys);
    }

    /// <summary>Whether a container uses the image of that id; the executor sets it. Such an image is not deleted.</summary>
    public Func<string, bool> IsInUse { get; set; } = _ => false;

    /// <summary>An image came, went or changed its names. Handlers must not block.</summary>
    public event Action<ImageEvent>? Happened;

    internal LayerStore Layers { get; }

    internal ManifestStore Manifests { get; }

    /// <summary>Completes at the next change of images or their names.</summary>
    internal Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Releases the writers' lock; the files need no closing.</summary>
    public void Dispose() => _writing.Dispose();

    private string ConfigFolder => Path.Combine(_folder, "configs");

    private string RepositoryPath => Path.Combine(_folder, "repositories.json");

    /// <inheritdoc />
    public IReadOnlyList<ImageRecord> List() => [.. _images.Values.OrderByDescending(i => i.Config.Created ?? DateTimeOffset.MinValue)];

    /// <inheritdoc />
    public ImageRecord? Find(string reference)
    {
        var images = _images;
        if (images.TryGetValue(reference, out var byId))
        {
            return byId;
        }

        if (ImageReference.TryParse(reference, out var name, out _) && images.Values.FirstOrDefault(i => HasName(i, name)) is { } byName)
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

    /// <inheritdoc />
    public ImageRecord Inspect(string reference) =>
        Find(reference) ?? throw new ImageException(ImageError.NotFound, $"No such image: {Familiar(reference)}");

    /// <summary>The name as Docker's messages show it: with its tag.</summary>
    internal static string Familiar(string reference) =>
        ImageReference.TryParse(reference, out var name, out _) ? name.ToString() : reference;

    /// <inheritdoc />
    public async Task TagAsync(string reference, string target, CancellationToken cancellationToken)
    {
        var name = ParseTag(target);
        await _writing.WaitAsync(cancellationToken);
        try
        {
            var id = Inspect(reference).Id;
            Save(WithName(_images, id, name));
            Happened?.Invoke(new ImageEvent("tag", id, name.ToString()));
        }
        finally
        {
            _writing.Release();
        }
    }

    private static ImageReference ParseTag(string text)
    {
        if (!ImageReference.TryParse(text, out var name, out var error))
        {
            throw new ImageException(ImageError.Invalid, error);
        }

        return name is { Digest: null, Tag: not null } ? name : throw new ImageException(ImageError.Invalid, "refusing to create a tag with a digest reference");
    }

    // With a digest only content counts: a digest of the registry, or the image's own id.
    private static bool HasName(ImageRecord image, ImageReference name) => name.Digest is { } digest
        ? image.Id == digest || image.RepoDigests.Contains($"{name.Repository}@{digest}")
        : image.RepoTags.Contains(name.FamiliarTag!);

    private static ImmutableDictionary<string, ImageRecord> WithName(
        ImmutableDictionary<string, ImageRecord> images, string id, ImageReference name)
    {
        var tag = name.FamiliarTag!;
        foreach (var other in images.Values.Where(i => i.Id != id && i.RepoTags.Contains(tag)))
        {
            images = images.SetItem(other.Id, other with { RepoTags = [.. other.RepoTags.Where(t => t != tag)] });
        }

        return images[id].RepoTags.Contains(tag) ? images : images.SetItem(id, images[id] with { RepoTags = [.. images[id].RepoTags, tag] });
    }

    private string ConfigPath(string id) => Path.Combine(ConfigFolder, id["sha256:".Length..] + ".json");

    private ImmutableDictionary<string, ImageRecord> Read()
    {
        var repositories = DurableFile.Read(
            RepositoryPath,
            json => JsonSerializer.Deserialize(json, ImageJson.Default.RepositoryFile),
            _logger,
            "The images of this node have lost their names: tag or load them again.") ?? Nameless();
        var configs = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var id in repositories.Images.Keys)
        {
            var json = DurableFile.Read(
                ConfigPath(id), json => Digest(json) == id ? json : throw new InvalidDataException("its digest is another"), _logger, $"Load the image {id} again.");
            if (json is not null)
            {
                configs.Add(id, json);
            }
        }

        Layers.Adopt(configs.Values.SelectMany(json => ParseConfig(json).RootFs.DiffIds));
        var images = ImmutableDictionary<string, ImageRecord>.Empty.WithComparers(StringComparer.Ordinal);
        foreach (var (id, names) in repositories.Images)
        {
            // Without its layers an image cannot run: it is as if it had never been loaded.
            if (configs.TryGetValue(id, out var json) && Record(id, json, names) is var record && record.Config.RootFs.DiffIds.All(Layers.Contains))
            {
                images = images.SetItem(id, record);
            }
            else
            {
                LogIncomplete(id, string.Join(", ", names.RepoTags));
            }
        }

        if (images.Count == repositories.Images.Count)
        {
            // What a pull or a load had brought when it was cut off. Where an image is damaged nobody knows which layers its containers use.
            Layers.RemoveOthers(images.Values.SelectMany(image => image.Config.RootFs.DiffIds).ToHashSet(StringComparer.Ordinal));
        }

        return images;
    }

    /// <summary>All images whose configurations are there, for want of a list; none in a new store.</summary>
    private RepositoryFile Nameless() => new()
    {
        Images = Directory.GetFiles(ConfigFolder, "*.json").ToDictionary(path => "sha256:" + Path.GetFileNameWithoutExtension(path), _ => new RepositoryEntry()),
    };

    private ImageRecord Record(string id, byte[] json, RepositoryEntry names)
    {
        var config = ParseConfig(json);
        var sizes = config.RootFs.DiffIds.Select(Layers.SizeBytes).ToList();
        return new ImageRecord(id, names.RepoTags, names.RepoDigests, sizes.Sum(), config, json) { LayerBytes = sizes, Parent = names.Parent ?? "" };
    }

    private void Save(ImmutableDictionary<string, ImageRecord> images)
    {
        var file = new RepositoryFile
        {
            Images = images.ToDictionary(i => i.Key, i => new RepositoryEntry { RepoTags = i.Value.RepoTags, RepoDigests = i.Value.RepoDigests, Parent = i.Value.Parent }),
        };
        DurableFile.Replace(RepositoryPath, JsonSerializer.SerializeToUtf8Bytes(file, ImageJson.Default.RepositoryFile), DurableFile.Public);
        _images = images;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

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

        var isSound = config?.RootFs?.DiffIds?.All(d => d.StartsWith("sha256:", StringComparison.Ordinal) && d.Length == 71 && d[7..].All(char.IsAsciiHexDigitLower));
        return isSound == true ? config! : throw new ImageException(ImageError.Invalid, "the image's configuration names no layers by sha256 digest");
    }

    internal static string Digest(ReadOnlySpan<byte> bytes) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(bytes));

    [LoggerMessage(4121, LogLevel.Error, "Something of the image {Id} ({Names}) is missing on this node: load it again.")]
    private partial void LogIncomplete(string id, string names);
}
