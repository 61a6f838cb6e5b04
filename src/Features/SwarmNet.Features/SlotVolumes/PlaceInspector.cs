using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>Finds out whether the volume of a project's writable path has anything but the project's files. It blocks.</summary>
internal static class PlaceInspector
{
    private const string Content = "/" + PlaceNames.Content;

    /// <summary>Unknown while a merge is writing to it. A volume that cannot be read counts as data.</summary>
    public static VolumeContents Inspect(string path)
    {
        try
        {
            using var folder = new PlaceFolder(path);
            var (wasMerging, state) = (folder.IsInterrupted, folder.ReadStoredState());
            var isChanged = IsChanged(folder, state);
            if (wasMerging || folder.IsInterrupted || !state.Equals(folder.ReadStoredState()))
            {
                return VolumeContents.Unknown;
            }

            return isChanged ? VolumeContents.Data : VolumeContents.Unchanged;
        }
        catch (Exception e) when (VolumeInspector.IsUnreadable(e))
        {
            return VolumeContents.Data;
        }
    }

    private static bool IsChanged(PlaceFolder folder, PlaceState state)
    {
        var sent = (state.Base?.Entries ?? []).Where(entry => entry.Kind != FileEntry.Types.Kind.Folder).ToDictionary(entry => entry.Path);
        foreach (var (path, status) in FileListing.Walk(folder.Folder, isLive: true))
        {
            if (!FileManifests.IsWithin(path, Content))
            {
                continue;
            }

            var name = path[Content.Length..].TrimStart('/');
            var isUnchanged = sent.Remove(name, out var entry)
                ? FileManifests.HaveSameContent(entry, folder.At(name))
                : VolumeInspector.IsTransient(path, status);
            if (!isUnchanged)
            {
                return true;
            }
        }

        return sent.Count > 0 || folder.Has(PlaceNames.Rescued);
    }
}
