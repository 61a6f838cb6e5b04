using static SwarmNet.Features.FileSets.FileManifests;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>
/// The return of a volume to the earlier version of a service whose update has failed. Nobody has planned or previewed that merge, so it
/// must not replace a file that only the volume may have, and a task's write must not keep the service down. Pure.
/// </summary>
internal static class UndoneVersion
{
    /// <summary>The paths that a merge of the earlier version must leave alone.</summary>
    public static HashSet<string> SparedPaths(PlaceState state, FileManifest earlier, IPlaceContent content)
    {
        var merge = new PlaceMerge(state, earlier, content);
        var known = PlaceStates.Known(state);
        var wanted = earlier.Entries.ToDictionary(entry => entry.Path);

        // The checkout lacked a kept file at the last deployment, and an adopted one was in the volume before the project sent it.
        var unique = state.Kept.Concat(state.Adopted).Where(entry => HaveSameContent(entry, known.GetValueOrDefault(entry.Path)));
        var replaced = merge.Writes.Concat(merge.Removals).Select(entry => entry.Path).Intersect(unique.Select(entry => entry.Path));
        return [.. replaced.Concat(merge.Conflicts).Where(IsNoFolder)];

        bool IsNoFolder(string path) =>
            known.GetValueOrDefault(path)?.Kind != Kind.Folder && wanted.GetValueOrDefault(path)?.Kind != Kind.Folder;
    }

    /// <summary>The earlier version with these paths as kept ones. A manifest always has its root.</summary>
    public static FileManifest Keeping(FileManifest earlier, HashSet<string> paths)
    {
        var manifest = earlier.Clone();
        manifest.Entries.Clear();
        manifest.Entries.AddRange(earlier.Entries.Where(entry => entry.Path == "" || !paths.Contains(entry.Path)));
        manifest.KeptPaths.AddRange(paths.Except(earlier.KeptPaths).Order(StringComparer.Ordinal));
        return manifest;
    }
}
