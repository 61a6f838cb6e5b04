using Google.Protobuf;
using SwarmNet.Features.FileSets;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What git said about a file when it was deployed.</summary>
internal enum Tracking
{
    Unknown,
    Tracked,
    Untracked,
}

/// <summary>The version of a path that a deployment has recorded.</summary>
internal sealed class DeployedFiles
{
    private readonly Dictionary<string, Tracking> _tracking = [];
    private readonly Lazy<bool> _isStored;

    /// <param name="swarm">Has the files.</param>
    /// <param name="record">Names them.</param>
    /// <param name="merged">The manifest that the path's volume has, which saves asking if it is the same.</param>
    public DeployedFiles(IProjectSwarm swarm, DeployedPath record, FileManifest? merged = null)
    {
        Record = record;
        Files = FileSet.Of(swarm.Stack, record);
        var isMerged = merged is not null && FileManifests.DigestOf(merged) == record.Digest;
        Manifest = isMerged ? merged : swarm.ManifestOf(Files);
        Entries = (Manifest?.Entries ?? []).ToDictionary(entry => entry.Path);
        _isStored = new(() => (Manifest is not null && !isMerged) || swarm.Has(Files));
        foreach (var (index, path) in PathsOf(Manifest ?? new()).Index())
        {
            var otherwise = IsSet(record.Untracked, index) ? Tracking.Untracked : Tracking.Unknown;
            _tracking[path] = IsSet(record.Tracked, index) ? Tracking.Tracked : otherwise;
        }
    }

    public DeployedPath Record { get; }

    public FileSet Files { get; }

    /// <summary>Null if the swarm cannot say what the version has.</summary>
    public FileManifest? Manifest { get; }

    public Dictionary<string, FileEntry> Entries { get; }

    /// <summary>Whether a node has the content.</summary>
    public bool IsStored => _isStored.Value;

    public static ByteString BitsOf(FileManifest manifest, Func<string, bool> isSet)
    {
        var bits = new byte[(manifest.Entries.Count + manifest.KeptPaths.Count + 7) / 8];
        foreach (var (index, _) in PathsOf(manifest).Index().Where(one => isSet(one.Item)))
        {
            bits[index / 8] |= (byte)(1 << (index % 8));
        }

        return ByteString.CopyFrom(bits.AsSpan().TrimEnd((byte)0));
    }

    /// <summary>Null if the version neither has nor keeps the path.</summary>
    public Tracking? TrackingOf(string path) => _tracking.TryGetValue(path, out var tracking) ? tracking : null;

    private static IEnumerable<string> PathsOf(FileManifest manifest) =>
        manifest.Entries.Select(entry => entry.Path).Concat(manifest.KeptPaths);

    private static bool IsSet(ByteString bits, int index) => index / 8 < bits.Length && (bits[index / 8] & (1 << (index % 8))) != 0;
}
