using SwarmNet.Features.FileSets;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>What is in the volume of a writable path now. No link is followed.</summary>
internal interface IPlaceContent
{
    /// <summary>Null if nothing is at the path.</summary>
    FileEntry? At(string path);

    /// <summary>The names in a folder.</summary>
    IReadOnlyList<string> List(string path);
}

/// <summary>
/// A three-way merge, file by file, of the project's new files into a volume that tasks write to. A change of the project arrives only
/// where the volume still has what the project had before. Pure.
/// </summary>
internal sealed class PlaceMerge
{
    private readonly Dictionary<string, FileEntry> _before;
    private readonly Dictionary<string, FileEntry> _after;
    private readonly HashSet<string> _data;
    private readonly HashSet<string> _written = [];
    private readonly IPlaceContent _content;

    /// <param name="before">The project's files that the volume last got; null if it has got none.</param>
    /// <param name="after">The project's files now.</param>
    /// <param name="content">The volume.</param>
    public PlaceMerge(FileManifest? before, FileManifest after, IPlaceContent content)
    {
        _before = (before?.Entries ?? []).ToDictionary(entry => entry.Path);
        _after = after.Entries.ToDictionary(entry => entry.Path);
        (_data, _content) = ([.. after.DataPaths, .. before?.DataPaths ?? []], content);
        foreach (var old in (before?.Entries ?? []).Reverse().Where(entry => !_after.ContainsKey(entry.Path) && !IsData(entry.Path)))
        {
            PlanRemoval(old);
        }

        foreach (var entry in after.Entries)
        {
            PlanEntry(entry, _before.GetValueOrDefault(entry.Path));
        }
    }

    /// <summary>The paths that both a task and the project have changed. With one of them, nothing may be applied.</summary>
    public List<string> Conflicts { get; } = [];

    /// <summary>Each path comes before its folder. A folder that is not empty stays.</summary>
    public List<string> Removals { get; } = [];

    /// <summary>Each entry comes after its folder.</summary>
    public List<FileEntry> Writes { get; } = [];

    /// <summary>The entries of which only the owner or the mode changes.</summary>
    public List<FileEntry> OwnerChanges { get; } = [];

    /// <summary>Whether the content differs from the project's files that the volume last got.</summary>
    public static bool IsWritten(FileManifest? before, IPlaceContent content)
    {
        if (before is null)
        {
            return content.At("") is not null;
        }

        var known = before.Entries.Select(entry => entry.Path).ToHashSet();
        return before.Entries.Any(entry => entry.Kind == Kind.Folder && HasOthers(content, entry.Path, known.Contains))
            || before.Entries.Any(entry => !HaveSameContent(entry, content.At(entry.Path)));
    }

    private static bool HasOthers(IPlaceContent content, string folder, Func<string, bool> isKnown) =>
        content.List(folder).Any(name => !isKnown(FileManifests.Join(folder, name)));

    private static bool HaveSameContent(FileEntry? one, FileEntry? other) =>
        (one?.Kind, one?.Sha256, one?.LinkTarget) == (other?.Kind, other?.Sha256, other?.LinkTarget);

    private static bool HaveSameOwner(FileEntry one, FileEntry other) => (one.Uid, one.Gid, one.Mode) == (other.Uid, other.Gid, other.Mode);

    private bool IsData(string path) => _data.Contains(path) || (path != "" && IsData(FileManifests.ParentOf(path)));

    private void PlanRemoval(FileEntry old)
    {
        if (_content.At(old.Path) is { } present)
        {
            (HaveSameContent(present, old) ? Removals : Conflicts).Add(old.Path);
        }
    }

    private void PlanEntry(FileEntry entry, FileEntry? old)
    {
        if (IsData(entry.Path))
        {
            if (old is null && _content.At(entry.Path) is null)
            {
                PlanWrite(entry);
            }

            return;
        }

        if (HaveSameContent(old, entry))
        {
            PlanOwner(entry, old!);
            return;
        }

        var present = _content.At(entry.Path);
        if (HaveSameContent(present, entry))
        {
            return;
        }

        if (!HaveSameContent(present, old) || (present?.Kind == Kind.Folder && HasTaskFiles(entry.Path)))
        {
            Conflicts.Add(entry.Path);
            return;
        }

        // An entrypoint often gives the files to the service's user, who must still be able to read the new version.
        var keepsOwner = present?.Kind == entry.Kind && !HaveSameOwner(present, old!);
        PlanWrite(keepsOwner ? new(entry) { Uid = present!.Uid, Gid = present.Gid, Mode = present.Mode } : entry);
    }

    private void PlanOwner(FileEntry entry, FileEntry old)
    {
        if (!HaveSameOwner(old, entry) && _content.At(entry.Path) is { } present && present.Kind == old.Kind && HaveSameOwner(present, old))
        {
            OwnerChanges.Add(entry);
        }
    }

    /// <summary>A folder that a task has removed comes back for a new file, but nothing else is replaced by one.</summary>
    private void PlanWrite(FileEntry entry)
    {
        var parent = FileManifests.ParentOf(entry.Path);
        if (entry.Path != "" && !_written.Contains(parent))
        {
            var folder = _content.At(parent);
            if (folder is null)
            {
                PlanWrite(_after[parent]);
            }
            else if (folder.Kind != Kind.Folder)
            {
                Conflicts.Add(entry.Path);
            }
        }

        _written.Add(entry.Path);
        Writes.Add(entry);
    }

    /// <summary>Whether a folder would keep anything after the removals.</summary>
    private bool HasTaskFiles(string folder) => _content.List(folder).Select(name => FileManifests.Join(folder, name))
        .Any(path => !_before.TryGetValue(path, out var old) || IsData(path) || (old.Kind == Kind.Folder && HasTaskFiles(path)));
}
