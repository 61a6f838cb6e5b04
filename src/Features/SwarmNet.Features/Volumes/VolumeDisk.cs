using System.IO.Hashing;
using System.Runtime.InteropServices;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;

namespace SwarmNet.Features.Volumes;

/// <summary>The volumes of this node's engine.</summary>
internal sealed class VolumeDisk(VolumeStore store, IContainerEngine containers) : IVolumeDisk
{
    public bool Has(string volume) => store.Find(volume) is not null;

    public VolumeStamp? StampOf(string volume) => store.Stamps.Of(volume);

    public List<string> StandbysOf(VolumeStamp stamp) =>
    [
        .. from volume in store.List()
           let own = StampOf(volume.Name)
           where own?.State == VolumeStamp.Types.State.Standby && (own.Name, own.Identity) == (stamp.Name, stamp.Identity)
           orderby own.Sequence descending
           select volume.Name,
    ];

    /// <summary>No program can set a change time, so it shows every write without reading the files.</summary>
    public string FingerprintOf(string volume)
    {
        UInt128 sum = 0;
        foreach (var (path, status) in store.Find(volume) is { } found ? FileListing.Of(found.Path, isLive: true) : [])
        {
            ReadOnlySpan<long> numbers = [status.ChangedNs, status.Size];
            sum += XxHash128.HashToUInt128([.. MemoryMarshal.AsBytes(numbers), .. MemoryMarshal.AsBytes(path.AsSpan())]);
        }

        return $"{sum:x32}";
    }

    public bool IsMounted(string volume) => store.IsMounted(volume);

    public bool IsReferenced(string volume) =>
        containers.List().Any(one => one.Config.Owner.Length == 0 && one.MountPoints.Any(mount => mount.Volume == volume));

    public void Locked(string volume, Action change)
    {
        lock (store.LockOf(volume))
        {
            change();
        }
    }

    public void Write(string volume, VolumeStamp stamp) => store.Stamps.Write(volume, stamp);

    public void Rename(string volume, string name) => store.Install(store, volume, name, static () => { });

    public void SetAside(string volume) => store.SetAside(volume);

    public void Retire(string volume, string name) => store.SetAsideProtected(volume, static () => { }, name);

    public void Remove(string volume)
    {
        if (StampOf(volume) is { State: VolumeStamp.Types.State.Standby } stamp && VolumeUse.IsName(stamp.Name)
            && store.Find(volume) is { } standby)
        {
            new SpareTrees(store).Keep(standby, stamp.Name);
            return;
        }

        // A quota belongs to its volume's folder.
        if (StampOf(volume)?.State == VolumeStamp.Types.State.Superseded && store.Find(volume) is { Options.Count: 0 })
        {
            new SpareTrees(store).Discard(volume);
            return;
        }

        store.Remove(volume);
    }
}
