using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Collects the entries of a manifest.</summary>
/// <param name="name">The path in the project, for messages.</param>
/// <param name="entries">The first entries.</param>
internal sealed class ManifestDraft(string name, IEnumerable<FileEntry> entries)
{
    private readonly SortedDictionary<string, FileEntry> _entries = new(entries.ToDictionary(entry => entry.Path), StringComparer.Ordinal);

    public static CliException Refusal(string name, string reason) => new($"{name} cannot travel with the deployment: {reason}. "
        + "Mount a smaller folder, put the files into an image or a volume, or mount an absolute path of a host");

    /// <summary>Adds an entry where there is none, and the folders above it that are missing.</summary>
    public void Add(FileEntry entry)
    {
        var parent = FileManifests.ParentOf(entry.Path);
        if (entry.Path != "" && !_entries.ContainsKey(parent))
        {
            AddMountPoint(parent, isFile: false);
        }

        if (entry.Path == "" || _entries.GetValueOrDefault(parent)?.Kind == Kind.Folder)
        {
            _entries.TryAdd(entry.Path, entry);
        }
    }

    public void AddMountPoint(string path, bool isFile) =>
        Add(FileManifests.Emptied(new() { Path = path, Kind = isFile ? Kind.File : Kind.Folder, Mode = FileManifests.FolderMode }));

    /// <summary>Without any entry, it is an empty folder.</summary>
    public FileManifest ToManifest(DataPaths? answers = null, IEnumerable<string>? kept = null)
    {
        AddMountPoint("", isFile: false);
        var manifest = new FileManifest
        {
            Entries = { _entries.Values },
            DataPaths = { (answers?.Data ?? []).Order(StringComparer.Ordinal) },
            SentPaths = { (answers?.Sent ?? []).Order(StringComparer.Ordinal) },
            KeptPaths = { (kept ?? []).Order(StringComparer.Ordinal) },
        };
        var hint = manifest.KeptPaths.Count > 0 ? $", counting those that --{ProjectChoices.RemoveFlag} would remove" : "";
        return FileManifests.Flaw(manifest) is { } flaw ? throw Refusal(name, flaw + hint) : manifest;
    }
}
