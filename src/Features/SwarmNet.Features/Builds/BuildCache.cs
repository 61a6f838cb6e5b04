using System.IO.Enumeration;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>
/// The folder with buildah's layers and the cache mounts. It is kept or dropped as a whole, because a cached step may have filled a cache
/// mount that a later step relies on.
/// </summary>
internal sealed class BuildCache(string folder)
{
    private const int MinFreePercent = 10;
    private const long MaxBytes = 10L << 30;

    public string Folder => folder;

    public long Bytes => Layers().Sum(layer => layer.Bytes) + MountBytes();

    public BuildResults Results { get; } = new();

    /// <summary>For what two builds must not do at once.</summary>
    public KeyedLock Locks { get; } = new();

    /// <summary>
    /// buildah does not sync its layers, so a power cut leaves them listed but empty. The cache is trusted at a daemon's start only if it
    /// was synced after its last use. That of an earlier release never was.
    /// </summary>
    public bool IsSynced => StoredPath.IsFile(SyncedMark);

    public bool IsTooLarge
    {
        get
        {
            var disk = new DriveInfo(folder);
            return disk.AvailableFreeSpace < disk.TotalSize / 100 * MinFreePercent || Bytes > MaxBytes;
        }
    }

    private string SyncedMark => Path.Combine(folder, "synced");

    private string Mounts => Path.Combine(folder, "mounts");

    public static ApiException UnknownLayout() =>
        new(500, $"the build cache is damaged, or buildah stores it in an unknown way: prune it, or {UnsupportedForm.UseBuildx}");

    /// <summary>Prepares the cache for a build whose temporary folder is <paramref name="work"/>.</summary>
    public void Open(string work)
    {
        Directory.CreateDirectory(folder, LayerStore.OwnerOnly).LastWriteTimeUtc = DateTime.UtcNow;
        Directory.CreateDirectory(Mounts);
        File.Delete(SyncedMark);
        DurableFile.SyncFolder(folder);

        // buildah keeps cache mounts in its temporary folder. Later versions add the user's ID to the name.
        Directory.CreateSymbolicLink(Path.Combine(work, "buildah-cache"), Mounts);
        Directory.CreateSymbolicLink(Path.Combine(work, "buildah-cache-0"), Mounts);
    }

    /// <summary>Blocks. No build may run meanwhile.</summary>
    public void Sync()
    {
        DurableFile.SyncTree(folder);
        DurableFile.Replace(SyncedMark, [], DurableFile.Secret);
    }

    /// <summary>buildah's layers: the digest and size of each one's archive, and the folder with its files.</summary>
    public List<(string? Digest, long Bytes, string Folder)> Layers() =>
        [.. Records("layers").Select(layer => ((string?)layer["diff-digest"], (long?)layer["diff-size"] ?? 0, FolderOf(layer)))];

    /// <summary>The files of one of buildah's images.</summary>
    public LayerView FilesOf(string image)
    {
        var layers = Records("layers").ToDictionary(layer => (string)layer["id"]!);
        var record = Records("images").FirstOrDefault(one => (string?)one["id"] == image) ?? throw UnknownLayout();
        var folders = new List<string>();
        for (var id = (string?)record["layer"]; id is not null; id = (string?)layers[id]["parent"])
        {
            folders.Insert(0, FolderOf(layers.GetValueOrDefault(id) ?? throw UnknownLayout()) + "/");
        }

        return new(folders);
    }

    public bool HasImage(string id) => Records("images").Any(image => (string?)image["id"] == id);

    private string FolderOf(JsonObject layer) => $"{folder}/overlay/{layer["id"]}/diff";

    private IEnumerable<JsonObject> Records(string kind)
    {
        var list = Path.Combine(folder, $"overlay-{kind}", $"{kind}.json");
        return ((StoredPath.IsFile(list) ? JsonNode.Parse(File.ReadAllBytes(list)) as JsonArray : null) ?? []).OfType<JsonObject>();
    }

    private long MountBytes() => new FileSystemEnumerable<long>(
        Mounts, (ref entry) => entry.Length, new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }).Sum();
}
