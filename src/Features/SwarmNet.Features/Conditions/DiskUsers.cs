using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.Features.Conditions;

/// <summary>Finds what fills the disk of a node's state. It walks the files, which can take minutes.</summary>
internal static class DiskUsers
{
    /// <summary>
    /// Compares the containers' writable layers, their logs, the volumes and the images. Names the largest of these, with what to do about
    /// it, or returns null if that takes at most a tenth of the disk.
    /// </summary>
    public static string? RemedyFor(
        string folder, long diskBytes, IReadOnlyList<ContainerRecord> containers, IEnumerable<VolumeRecord> volumes)
    {
        (long Bytes, string? Remedy)[] kinds =
        [
            Of(containers, container => container.ChangesFolder, "containers", (container, size) =>
                $"the files that container {Cut(container.Name)} has written take {size}: delete them in it, or remove it there "
                    + $"(`swarm rm --force {container.Id[..12]}`)"),
            Of(containers, container => container.LogFolder, "logs", LargeLog.Remedy),
            Of(volumes.Where(IsOnThisDisk), volume => volume.Path, "volumes", (volume, size) =>
                $"volume {Cut(volume.Name)} takes {size}: delete files in it, or enlarge the disk"),
            Of([Path.Combine(folder, "layers")], layers => layers, "images", (_, size) =>
                $"images take {size}: remove unused ones there, such as with `swarm image prune`"),
        ];
        var (bytes, remedy) = kinds.MaxBy(kind => kind.Bytes);
        return bytes > diskBytes / 10 ? remedy : null;

        // A volume with a device may be on a server that does not answer.
        bool IsOnThisDisk(VolumeRecord volume) =>
            !volume.Options.ContainsKey("device") && DiskSpace.Of(volume.Path).TotalBytes <= DiskSpace.Of(folder).TotalBytes;
    }

    /// <summary>The size of all items, and the remedy for the largest.</summary>
    private static (long Bytes, string? Remedy) Of<T>(
        IEnumerable<T> items, Func<T, string> folderOf, string kind, Func<T, string, string> remedy)
    {
        var sizes = items.Select(item => (Item: item, Bytes: DiskUsageRoutes.SizeOf(folderOf(item), countsBlocks: true)))
            .Where(one => one.Bytes > 0).ToList();
        if (sizes.Count == 0)
        {
            return (0, null);
        }

        var (largest, total) = (sizes.MaxBy(one => one.Bytes), sizes.Sum(one => one.Bytes));
        var share = largest.Bytes < total * 0.9 ? $" of the {Wording.Bytes(total)} of all {kind}" : "";
        return (total, remedy(largest.Item, Wording.Bytes(largest.Bytes) + share));
    }

    private static string Cut(string name) => TaskStatusLimits.Cut(name, LargeLog.MaxName);
}
