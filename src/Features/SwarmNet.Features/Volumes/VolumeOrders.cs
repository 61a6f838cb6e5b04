using static SwarmNet.Protocol.VolumeStamp.Types;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes;

/// <summary>How a node carries out the managers' orders. A crash at any point leaves a state from which the managers go on.</summary>
internal static class VolumeOrders
{
    public static bool Expects(this VolumeOrder order, VolumeStamp? stamp) =>
        order.ExpectedId == (stamp?.Id ?? "") && order.ExpectedState == (stamp?.State ?? default)
        && !(order.Action == OrderAction.Remove && stamp?.IsChanged == true);

    /// <summary>Does nothing if the volume is not as the order expects. Throws <see cref="ApiException"/> if it is in use.</summary>
    public static void Apply(IVolumeDisk disk, VolumeOrder order)
    {
        var volume = order.Volume;
        if (!IsDue(disk, order))
        {
            return;
        }

        // Reading a large tree takes long, so that is not done under the lock.
        if (order is { Action: OrderAction.Remove, ExpectedState: not (State.Arriving or State.Standby) } && !Verify(disk, volume))
        {
            return;
        }

        disk.Locked(volume, () =>
        {
            if (IsDue(disk, order))
            {
                Change(disk, order);
            }
        });
        if (disk.StampOf(volume) is { State: State.Sealed or State.Superseded or State.Released, Fingerprint.Length: 0 } stamp)
        {
            Amend(disk, volume, stamp, new VolumeStamp(stamp) { Fingerprint = disk.FingerprintOf(volume) });
        }
    }

    /// <summary>Whether an old copy is as it was. If not, its stamp says so from now on.</summary>
    public static bool Verify(IVolumeDisk disk, string volume)
    {
        var stamp = disk.StampOf(volume);
        if (stamp is { IsChanged: false } && stamp.Fingerprint != disk.FingerprintOf(volume))
        {
            Amend(disk, volume, stamp, new VolumeStamp(stamp) { IsChanged = true });
            return false;
        }

        return stamp is { IsChanged: false };
    }

    private static bool IsDue(IVolumeDisk disk, VolumeOrder order) => disk.Has(order.Volume) && order.Expects(disk.StampOf(order.Volume));

    private static void Change(IVolumeDisk disk, VolumeOrder order)
    {
        var volume = order.Volume;
        if (order.Stamp?.State != State.Current || order.ExpectedState == State.Arriving)
        {
            var isRemoval = order.Action is OrderAction.Remove or OrderAction.Discard or OrderAction.Retire;
            RequireUnused(disk.IsMounted(volume) || (isRemoval && disk.IsReferenced(volume)), volume);
        }

        switch (order)
        {
            case { Action: OrderAction.SetAside }:
                disk.SetAside(volume);
                break;
            case { Action: OrderAction.Retire } when VolumeUse.IsName(order.RetiredName):
                disk.Retire(volume, order.RetiredName);
                break;
            case { Action: OrderAction.Remove or OrderAction.Discard }:
                disk.Remove(volume);
                break;
            case { Action: OrderAction.Stamp, Stamp: { } stamp } when VolumeUse.IsName(stamp.Name):
                disk.Locked(stamp.Name, () =>
                {
                    if (stamp.Name != volume)
                    {
                        RequireUnused(disk.IsMounted(stamp.Name), stamp.Name);
                        if (order.ExpectedState == State.Standby)
                        {
                            // They share files with this one, and would change with it.
                            disk.StandbysOf(stamp).Except([volume]).ToList().ForEach(disk.Remove);
                        }

                        disk.Rename(volume, stamp.Name);
                    }

                    disk.Write(stamp.Name, stamp);
                });
                break;
        }
    }

    private static void Amend(IVolumeDisk disk, string volume, VolumeStamp before, VolumeStamp after) => disk.Locked(volume, () =>
    {
        if (before.Equals(disk.StampOf(volume)))
        {
            disk.Write(volume, after);
        }
    });

    private static void RequireUnused(bool isUsed, string volume)
    {
        if (isUsed)
        {
            throw new ApiException(409, $"volume {volume} is in use by a container: see `swarm ps -a -f volume={volume}` on its node");
        }
    }
}
