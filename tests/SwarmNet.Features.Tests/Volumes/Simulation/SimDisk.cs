using System.Collections.Immutable;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>A volume's contents are the numbers of the writes that it has received.</summary>
internal sealed record SimVolume(ImmutableList<int> Writes, VolumeStamp? Stamp = null);

/// <summary>A host's volumes in memory. They outlive crashes, and the host's membership of the swarm.</summary>
internal sealed class SimDisk : IVolumeDisk
{
    private int _renames;

    public SortedDictionary<string, SimVolume> Volumes { get; } = new(StringComparer.Ordinal);

    /// <summary>The volumes of each task that runs.</summary>
    public SortedDictionary<string, List<VolumeUse>> Mounts { get; } = new(StringComparer.Ordinal);

    /// <summary>Called before each durable change, and may throw to end the daemon there.</summary>
    public Action? BeforeChange { get; set; }

    public bool Has(string volume) => Volumes.ContainsKey(volume);

    public VolumeStamp? StampOf(string volume) => Volumes.GetValueOrDefault(volume)?.Stamp;

    public List<string> StandbysOf(VolumeStamp stamp) =>
    [
        .. Volumes.Where(one => one.Value.Stamp is { State: VolumeStamp.Types.State.Standby } own
            && (own.Name, own.Identity) == (stamp.Name, stamp.Identity)).Select(one => one.Key),
    ];

    public string FingerprintOf(string volume) => $"{Volumes[volume].Writes.LastOrDefault()}";

    public bool IsMounted(string volume) => Mounts.Values.Any(uses => uses.Exists(use => use.Name == volume));

    public bool IsReferenced(string volume) => false;

    public void Locked(string volume, Action change) => change();

    public void Write(string volume, VolumeStamp stamp)
    {
        BeforeChange?.Invoke();
        Volumes[volume] = Volumes[volume] with { Stamp = stamp.Clone() };
    }

    public void Rename(string volume, string name)
    {
        BeforeChange?.Invoke();
        Volumes.Remove(volume, out var moved);
        Install(name, moved!);
    }

    public void Install(string name, SimVolume volume)
    {
        if (Has(name))
        {
            SetAside(name);
        }

        Volumes[name] = volume;
    }

    public void SetAside(string volume)
    {
        Volumes.Remove(volume, out var moved);
        Volumes[$"{volume}.replaced-{++_renames}"] = moved!;
    }

    public void Retire(string volume, string name)
    {
        Volumes.Remove(volume, out var moved);
        Volumes[Engine.Volumes.SetAsideNames.For(name, DateTimeOffset.UnixEpoch.AddSeconds(++_renames))] = moved!;
    }

    public void Remove(string volume) => Volumes.Remove(volume);
}
