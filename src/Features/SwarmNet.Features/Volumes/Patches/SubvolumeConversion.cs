using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Turns a volume on Btrfs into a subvolume, between two of its tasks. Only volumes with standby copies ask for that, because the host's
/// own snapshots leave a subvolume out.
/// </summary>
internal static class SubvolumeConversion
{
    /// <summary>Asks for the conversion, for as long as the volume has its snapshot. False if there is nothing to convert.</summary>
    public static bool Request(VolumeStore store, VolumeRecord volume)
    {
        var isWanted = FileSystems.IsBtrfs(volume.Path) && !FileSystems.IsSubvolume(volume.Path);
        if (isWanted)
        {
            File.WriteAllBytes(RequestOf(store, volume.Name), []);
        }

        return isWanted;
    }

    /// <summary>The caller holds the lock of a volume that no container has. A crash leaves its name with all data.</summary>
    public static void Run(VolumeStore store, string name)
    {
        if (!File.Exists(RequestOf(store, name)) || store.Find(name) is not { } volume || FileSystems.IsSubvolume(volume.Path))
        {
            return;
        }

        // A mount would stay with the old folder.
        var isBound = store.Users.Containers.SelectMany(container => container.File.MountPoints)
            .Where(mount => mount.Volume != name).Select(mount => mount.Source).Concat(MountTable.List().Select(mount => mount.MountPoint))
            .Any(path => (path + "/").StartsWith(volume.Path + "/", StringComparison.Ordinal));
        if (isBound)
        {
            throw new IOException("its folder is mounted elsewhere, or has a mount inside");
        }

        var (other, before) = (Path.Combine(Path.GetDirectoryName(volume.Path)!, "_converted"), FileListing.Of(volume.Path, isLive: false));
        FileSystems.Remove(other);
        try
        {
            using var sync = new TreeSync(store.Folder);
            FileSystems.CreateSubvolume(other);
            Rsync.CopyAsync(volume.Path, other, "always", CancellationToken.None).GetAwaiter().GetResult();
            sync.Flush();
            if (!IsComplete(before, FileListing.Of(volume.Path, isLive: false), FileListing.Of(other, isLive: false)))
            {
                throw new IOException("it changed meanwhile, or has subvolumes inside");
            }

            VolumeStore.Exchange(other, volume.Path);
            DurableFile.SyncTree(volume.Path);
        }
        catch (ApiException e)
        {
            throw new IOException(e.Message, e);
        }
        finally
        {
            FileSystems.Remove(other);
        }
    }

    private static string RequestOf(VolumeStore store, string name) => Path.Combine(store.SnapshotFolder, name, "convert");

    private static bool IsComplete(
        Dictionary<string, FileStatus> before, Dictionary<string, FileStatus> after, Dictionary<string, FileStatus> copies) =>
        before.Count == after.Count && before.All(entry => entry.Value is var original
            && original.Id.Device == before["/."].Id.Device && after.GetValueOrDefault(entry.Key).ChangedNs == original.ChangedNs
            && copies.TryGetValue(entry.Key, out var copy) && (!original.IsRegular || copy.Size == original.Size)
            && (copy.Mode, copy.Owner, copy.Group) == (original.Mode, original.Owner, original.Group));
}
