using Microsoft.Extensions.Logging;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Linux;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Room;

/// <summary>Measures the room for a node's volumes, and makes more by deleting copies that the swarm itself has made.</summary>
internal sealed partial class VolumeRoom(VolumeStore store, IContainerEngine containers)
{
    private const long MaxReserveBytes = 1L << 30;

    private readonly VolumeDisk _disk = new(store, containers);
    private readonly SpareTrees _spares = new(store);

    /// <summary>What copies leave to the daemon and its tasks: 5 % of the file system, or 1 GiB.</summary>
    public static long ReserveOf(DiskSpace disk) => Math.Min(disk.TotalBytes / 20, MaxReserveBytes);

    /// <summary>The free bytes beyond the reserve. Negative once the reserve is being used.</summary>
    public static long FreeBytes(VolumeStore store)
    {
        var disk = DiskSpace.Of(store.Folder);
        return disk.AvailableBytes - ReserveOf(disk);
    }

    public static long BytesOf(VolumeRecord volume) => FileListing.Bytes(FileListing.Of(volume.Path, isLive: true).Values);

    /// <summary>Returns how many of these bytes are still missing afterwards.</summary>
    /// <param name="bytes">What is needed.</param>
    /// <param name="dispensable">The copies of <see cref="DispensableCopies"/>, with the IDs in their stamps.</param>
    public long Make(long bytes, IEnumerable<(string Name, string Id)> dispensable)
    {
        if (bytes <= FreeBytes(store))
        {
            return 0;
        }

        var missing = bytes - FreeBytesWithoutSpares();
        var removals = missing > 0 ? dispensable.Select(RemovalOf).OfType<Removal>().ToList() : [];

        // No copy goes in vain.
        if (missing - removals.Sum(removal => removal.Bytes) is > 0 and var rest)
        {
            return rest;
        }

        foreach (var (order, _) in removals.TakeWhile(_ => missing > 0))
        {
            VolumeOrders.Apply(_disk, order);
            if (!_disk.Has(order.Volume))
            {
                LogRemoved(store.Logger, order.Volume);
            }

            missing = bytes - FreeBytesWithoutSpares();
        }

        return Math.Max(missing, 0);
    }

    [LoggerMessage(LogLevel.Warning, "The old copy {Volume} was deleted to make room. Its volume has a later copy that is in use.")]
    private static partial void LogRemoved(ILogger logger, string volume);

    private long FreeBytesWithoutSpares()
    {
        _spares.RemoveAll();

        // Some file systems count freed blocks only after their next commit.
        DurableFile.SyncTree(store.Folder);
        return FreeBytes(store);
    }

    /// <summary>Null if the copy is not what the leader takes it for, or is in use.</summary>
    private Removal? RemovalOf((string Name, string Id) copy)
    {
        if (store.Find(copy.Name) is not { } volume || _disk.IsMounted(copy.Name) || _disk.IsReferenced(copy.Name))
        {
            return null;
        }

        if (_disk.StampOf(copy.Name) is not { State: State.Superseded or State.Standby, IsChanged: false } stamp || stamp.Id != copy.Id)
        {
            return null;
        }

        var order = new VolumeOrder
        {
            Volume = copy.Name,
            ExpectedId = stamp.Id,
            ExpectedState = stamp.State,
            Action = VolumeOrder.Types.Action.Remove,
        };
        return new(order, BytesOf(volume));
    }

    private sealed record Removal(VolumeOrder Order, long Bytes);
}
