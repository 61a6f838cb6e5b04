using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>A broken promise of the volume policies.</summary>
internal sealed class VolumeViolation(string message) : Exception(message);

/// <summary>The model: each volume's last write. It judges by what is on the disks.</summary>
internal sealed class WriteLedger(SimSwarm swarm)
{
    /// <summary>The volume of a service without a policy, for which nothing is promised.</summary>
    public const string Unprotected = "cache";

    private readonly Dictionary<string, int> _last = [];
    private readonly HashSet<string> _moves = [];

    // Volumes that constraints have split into independent ones.
    private readonly HashSet<string> _split = [Unprotected];

    // Volumes of which somebody has given a branch up, and those for which a restore has since undone that.
    private readonly HashSet<string> _forked = [];
    private readonly HashSet<string> _reopened = [];

    // The last writes of copies that a failover has left behind, which their hosts must keep until somebody deletes them.
    private readonly List<(SimHost Host, string Name, int Write)> _left = [];

    // Volumes of which the restored swarm has no record.
    private HashSet<string> _forgotten = [];
    private int _writes;

    /// <summary>Whether the volume on this host lacks no write that must be kept.</summary>
    public bool IsNewest(string name, SimHost host) =>
        !_last.TryGetValue(name, out var last) || host.Disk.Volumes.GetValueOrDefault(name)?.Writes.Contains(last) == true;

    /// <summary>Whether making the host's copy current loses nothing. That may be one that a move has left under another name.</summary>
    public bool CanRevive(string name, SimHost host) => IsNewest(name, host) || (!host.Disk.Has(name) && Holders(name).Contains(host));

    /// <summary>When each write was made.</summary>
    public Dictionary<int, DateTimeOffset> Times { get; } = [];

    public bool Keeps(string name) => _last.ContainsKey(name);

    public bool HasForked(string name) => _forked.Contains(name);

    /// <summary>From now on, the standby copy's writes are those that must be kept.</summary>
    public void FailedOver(string name, SimHost lost, IReadOnlyList<int>? writes)
    {
        if (lost.Disk.Volumes.GetValueOrDefault(name)?.Writes is [.., var newest])
        {
            _left.Add((lost, name, newest));
        }

        GiveUp(name, null);
        if (writes is [.., var last] && !_split.Contains(name))
        {
            _last[name] = last;
        }
    }

    /// <summary>Released copies may be pruned.</summary>
    public void Pruning() => _left.Clear();

    public void Started(SimHost host, SwarmTask task)
    {
        var view = swarm.View;
        foreach (var use in VolumeUse.Of(task))
        {
            var specs = view.Services.All.Select(service => service.Spec)
                .Where(spec => VolumeUse.Of(spec).Exists(one => one.Name == use.Name)).ToList();
            if (specs.Exists(one => specs.Exists(other => VolumeCopy.AreApart(view, one, other))))
            {
                _split.Add(use.Name);
                _last.Remove(use.Name);
            }

            if (!IsNewest(use.Name, host))
            {
                GiveUp(IsUnknowable(use.Name) ? use.Name : throw new VolumeViolation(
                    $"{use.Slot} has started on {host.Name} with old or empty data: volume {use.Name} lacks write {_last[use.Name]}"),
                        null);
            }
        }

        Write(host, VolumeUse.Of(task));
    }

    /// <summary>Every running task writes. Nothing is promised for what a host that is cut off writes after it was given up.</summary>
    public void WriteAll() => swarm.Hosts.ForEach(host => host.Disk.Mounts.Values.ToList().ForEach(uses =>
        Write(host, host.IsCutOff ? uses.FindAll(use => Keeps(use.Name) && !HasForked(use.Name)) : uses)));

    /// <summary>A command has asked to go on without a host's copy, or without whichever is the newest.</summary>
    public void GiveUp(string name, SimHost? host)
    {
        _forked.Add(name);
        if (host is null || Holders(name).Contains(host))
        {
            _last.Remove(name);
        }
    }

    /// <summary>A command has asked to go on without whatever a host has.</summary>
    public void GiveUp(SimHost host) => _last.Keys.Where(name => Holders(name).Contains(host)).ToList().ForEach(name => GiveUp(name, host));

    /// <summary>
    /// A volume that a restore has forgotten before it got its first stamp is an ordinary one, and can be removed by name.
    /// </summary>
    public void Removing(string name, SimHost host)
    {
        _left.Clear();
        if (host.Disk.StampOf(name) is { State: VolumeStamp.Types.State.Standby } standby)
        {
            // Until a task has written to it, it may be all that a failover has.
            _ = HasForked(standby.Name) && Holders(standby.Name).Contains(host) && _last.Remove(standby.Name);
            swarm.Standbys.WasOneRemoved = true;
        }

        if (_forgotten.Contains(name) && host.Disk.StampOf(name) is null)
        {
            GiveUp(name, host);
        }
    }

    public void Restored()
    {
        _reopened.UnionWith(_forked);
        _forgotten = [.. _last.Keys.Where(name => !VolumeCopy.Named(swarm.View, name).Exists(copy => copy.IsOwned))];
    }

    public void CheckNothingDeleted()
    {
        if (_last.Keys.FirstOrDefault(name => Holders(name).Count == 0) is { } lost)
        {
            throw new VolumeViolation($"the newest copy of volume {lost} has been deleted: no disk has write {_last[lost]}");
        }

        if (_left.Find(one => !swarm.Hosts.Exists(host => host.Disk.Volumes.Values.Any(volume => volume.Writes.Contains(one.Write))))
            is ({ } owner, var name, _))
        {
            throw new VolumeViolation($"what a failover of volume {name} has left on {owner.Name} has been deleted");
        }
    }

    /// <summary>A move that begins takes along every volume that a service uses together with one of its own.</summary>
    public void CheckNewMoves()
    {
        foreach (var (source, move) in VolumeMoves.Active(swarm.View).Where(one => _moves.Add(one.Move.Id)))
        {
            bool IsHere(string name) =>
                Keeps(name) && !_forked.Contains(name) && swarm.HostOf(source.Id) is { } host && IsNewest(name, host)
                && VolumeCopy.On(source, name) is { IsOwned: true };
            var uses = swarm.View.Services.All.Select(service => VolumeUse.Of(service.Spec));
            foreach (var names in uses.Select(own => own.Select(use => use.Name).Where(IsHere)))
            {
                if (names.Intersect(move.Names).Any() && names.Except(move.Names).FirstOrDefault() is { } left)
                {
                    throw new VolumeViolation($"the move of {string.Join(", ", move.Names)} parts it from volume {left}");
                }
            }
        }
    }

    private List<SimHost> Holders(string name) => swarm.Hosts.FindAll(host =>
        _last.TryGetValue(name, out var last) && host.Disk.Volumes.Values.Any(volume => volume.Writes.Contains(last)));

    /// <summary>
    /// The two limits of a restore. The backup lacks both the volume and the node that has it. Or it was made before somebody gave
    /// a copy up, and the node with the other branch is out of reach.
    /// </summary>
    private bool IsUnknowable(string name) =>
        (_forgotten.Contains(name)
            && Holders(name).TrueForAll(host => host.Node?.Volumes.Any(one => one.Name == name && one.IsTrusted) != true
            && host.Node?.AreVolumesStale != true))
        || (_reopened.Contains(name) && Holders(name).Exists(host => !host.IsConnected || !IsNewest(name, host)));

    private void Write(SimHost host, List<VolumeUse> uses)
    {
        foreach (var use in uses.Where(use => use.IsWritable))
        {
            var (volume, isNewest) = (host.Disk.Volumes[use.Name], IsNewest(use.Name, host));
            host.Disk.Volumes[use.Name] = volume with { Writes = volume.Writes.Add(++_writes) };
            Times[_writes] = swarm.Cluster.Now;
            if (!_split.Contains(use.Name))
            {
                _last[use.Name] = isNewest ? _writes
                    : throw new VolumeViolation($"{use.Slot} writes to an old copy of {use.Name} on {host.Name}");
                _forgotten.Remove(use.Name);
            }
        }
    }
}
