using SwarmNet.Features.FileSets;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>What a <see cref="PlaceState"/> says about the files of its volume. Pure.</summary>
internal static class PlaceStates
{
    /// <summary>Each file that the volume has from the project, as it was written.</summary>
    public static Dictionary<string, FileEntry> Known(PlaceState state)
    {
        var known = (state.Base?.Entries ?? []).ToDictionary(entry => entry.Path);
        foreach (var entry in state.Kept)
        {
            // A manifest always has a root, so a single file that is kept has a placeholder there.
            if (!known.ContainsKey(entry.Path) || (entry.Path == "" && state.Base?.KeptPaths.Contains("") == true))
            {
                known[entry.Path] = entry;
            }
        }

        return known;
    }

    /// <summary>The paths at which the volume differs from what was deployed or uploaded. A new folder stands for all in it.</summary>
    public static IEnumerable<string> Written(PlaceState state, IPlaceContent content)
    {
        var known = Known(state);
        var data = new DataPaths(state.Base);
        foreach (var entry in state.Uploaded.Where(entry => data.Contains(entry.Path)))
        {
            known[entry.Path] = entry;
        }

        if (known.Count == 0)
        {
            return content.At("") is null ? [] : [""];
        }

        var added = known.Values.Where(entry => entry.Kind == Kind.Folder)
            .SelectMany(folder => content.List(folder.Path).Select(name => FileManifests.Join(folder.Path, name)))
            .Where(path => !known.ContainsKey(path));
        return added.Concat(known.Keys.Where(path => !FileManifests.HaveSameContent(known[path], content.At(path))));
    }

    /// <summary>The state after a merge that broke off. What has arrived counts as the project's, and not as a task's write.</summary>
    public static PlaceState Resumed(PlaceState state, FileManifest pending, IPlaceContent content)
    {
        var known = Known(state);
        var data = new DataPaths(pending);
        var kept = pending.KeptPaths.ToHashSet();
        var wanted = pending.Entries.ToDictionary(entry => entry.Path);
        var arrived = new HashSet<string>();
        foreach (var path in known.Keys.Union(wanted.Keys).Where(path => !kept.Contains(path) && !data.Contains(path)).ToList())
        {
            var (old, entry) = (known.GetValueOrDefault(path), wanted.GetValueOrDefault(path));
            if (Equals(old, entry))
            {
                continue;
            }

            var present = content.At(path);
            if (present is null && old?.Kind != entry?.Kind)
            {
                known.Remove(path);
            }
            else if (FileManifests.HaveSameContent(present, entry) && !Equals(present, old))
            {
                known[path] = entry!;
                arrived.Add(path);
            }
        }

        return WithFiles(state, known, [.. state.Kept.Select(entry => entry.Path).Except(arrived)]);
    }

    private static PlaceState WithFiles(PlaceState state, Dictionary<string, FileEntry> files, HashSet<string> kept)
    {
        var next = new PlaceState(state) { Base = state.Base?.Clone() ?? new() };
        next.Base.Entries.Clear();
        next.Kept.Clear();
        HashSet<string> folders = [];
        foreach (var entry in files.Values.OrderBy(entry => entry.Path, StringComparer.Ordinal))
        {
            if (entry.Path != "" && (kept.Contains(entry.Path) || !folders.Contains(FileManifests.ParentOf(entry.Path))))
            {
                next.Kept.Add(entry);
                continue;
            }

            next.Base.Entries.Add(entry);
            if (entry.Kind == Kind.Folder)
            {
                folders.Add(entry.Path);
            }
        }

        next.Base = next.Base.Entries.Count > 0 ? next.Base : null;
        return next;
    }
}
