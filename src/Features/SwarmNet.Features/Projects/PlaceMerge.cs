using static SwarmNet.Features.FileSets.FileManifests;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>
/// A three-way merge, file by file, of the project's new files into a volume that tasks write to. A change of the project arrives only
/// where the volume still has what the project had before. Pure.
/// </summary>
internal sealed class PlaceMerge
{
    private readonly Dictionary<string, FileEntry> _before;
    private readonly Dictionary<string, FileEntry> _after;
    private readonly DataPaths _data;
    private readonly HashSet<string> _kept;
    private readonly HashSet<string> _written = [];
    private readonly HashSet<string> _removed = [];
    private readonly List<FileEntry> _adopted = [];
    private readonly IPlaceContent _content;

    /// <param name="state">What the volume has got from the project so far.</param>
    /// <param name="after">The project's files now.</param>
    /// <param name="content">The volume.</param>
    public PlaceMerge(PlaceState state, FileManifest after, IPlaceContent content)
    {
        Next = state.Clone();
        Next.Base = after.Clone();
        _kept = [.. after.KeptPaths];

        // This version was not planned for the volume as it is, so it ends no protection.
        if (state.Base is { } earlier && (after.Sequence == 0 || after.Sequence <= earlier.Sequence))
        {
            Next.Base.DataPaths.AddRange(earlier.DataPaths.Except(after.DataPaths));
            _kept.UnionWith(state.Kept.Select(entry => entry.Path).Except(after.Entries.Select(entry => entry.Path)));
        }

        _before = PlaceStates.Known(state);
        _after = after.Entries.ToDictionary(entry => entry.Path);
        _data = new(Next.Base);
        _content = content;
        Next.Kept.Clear();
        foreach (var old in _before.Values.OrderByDescending(entry => entry.Path, StringComparer.Ordinal))
        {
            PlanEarlier(old);
        }

        foreach (var entry in after.Entries)
        {
            PlanEntry(entry, Expected(entry.Path));
        }

        // A first version that finds its files in the volume has no earlier one that could replace them.
        var known = PlaceStates.Known(Next);
        var adopted = (state.Base is null ? [] : _adopted).UnionBy(state.Adopted, entry => entry.Path);
        Next.Adopted.Clear();
        Next.Adopted.AddRange(adopted.Where(entry => HaveSameContent(entry, known.GetValueOrDefault(entry.Path))));
    }

    /// <summary>The volume's state once the merge is applied.</summary>
    public PlaceState Next { get; }

    /// <summary>The paths that both a task and the project have changed. With one of them, nothing may be applied.</summary>
    public List<string> Conflicts { get; } = [];

    /// <summary>Each comes before its folder. A folder that is not empty stays.</summary>
    public List<FileEntry> Removals { get; } = [];

    /// <summary>The files that the project has dropped, and that stay because a task has changed them.</summary>
    public List<string> Spared { get; } = [];

    /// <summary>Each entry comes after its folder.</summary>
    public List<FileEntry> Writes { get; } = [];

    /// <summary>The entries of which only the owner or the mode changes.</summary>
    public List<FileEntry> OwnerChanges { get; } = [];

    /// <summary>The only content that a write may replace at a path; null if nothing may be there.</summary>
    public FileEntry? Expected(string path) => _before.GetValueOrDefault(path);

    /// <summary>An entrypoint often gives the files to the service's user, who must still be able to read the new version.</summary>
    private static FileEntry WithTaskPermissions(FileEntry entry, FileEntry old, FileEntry present)
    {
        var owner = (present.Uid, present.Gid) == (old.Uid, old.Gid) ? entry : present;
        return new(entry) { Uid = owner.Uid, Gid = owner.Gid, Mode = present.Mode == old.Mode ? entry.Mode : present.Mode };
    }

    private void PlanEarlier(FileEntry old)
    {
        if (_kept.Contains(old.Path))
        {
            Next.Kept.Add(old);
            return;
        }

        if (_after.ContainsKey(old.Path) || _data.Contains(old.Path) || _content.At(old.Path) is not { } present)
        {
            return;
        }

        if (HaveSameContent(present, old))
        {
            Removals.Add(old);
            _removed.Add(old.Path);
        }
        else
        {
            Spared.Add(old.Path);
        }
    }

    private void PlanEntry(FileEntry entry, FileEntry? old)
    {
        if (_data.Contains(entry.Path) || _kept.Contains(entry.Path))
        {
            if (old is null && _content.At(entry.Path) is null)
            {
                PlanWrite(entry);
            }

            return;
        }

        if (entry.Equals(old))
        {
            return;
        }

        var present = _content.At(entry.Path);
        var isSameKind = present?.Kind == entry.Kind && old?.Kind == entry.Kind;
        var wanted = isSameKind ? WithTaskPermissions(entry, old!, present!) : entry;
        if (HaveSameContent(old, entry) || HaveSameContent(present, entry))
        {
            if (entry.Kind != Kind.Folder && !HaveSameContent(old, entry))
            {
                _adopted.Add(entry);
            }

            if (isSameKind && (wanted.Uid, wanted.Gid, wanted.Mode) != (present!.Uid, present.Gid, present.Mode))
            {
                OwnerChanges.Add(wanted);
            }
        }
        else if (!HaveSameContent(present, old) || (present?.Kind == Kind.Folder && KeepsFiles(entry.Path)))
        {
            Conflicts.Add(entry.Path);
        }
        else
        {
            PlanWrite(wanted);
        }
    }

    /// <summary>A folder that a task has removed comes back for a new file, but nothing else is replaced by one.</summary>
    private void PlanWrite(FileEntry entry)
    {
        var parent = ParentOf(entry.Path);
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
    private bool KeepsFiles(string folder) =>
        _content.List(folder).Select(name => Join(folder, name)).Any(path => !_removed.Contains(path) || KeepsFiles(path));
}
