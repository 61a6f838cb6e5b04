using System.Collections.Immutable;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>Makes the standby copies that are due, one volume in each turn, and checks what is promised of them.</summary>
internal sealed class SimStandbys(SimSwarm swarm)
{
    private readonly List<(StandbyPlan Plan, DateTimeOffset At, Queue<(VolumeCopy Copy, ImmutableList<int> Writes)> Left)> _running = [];
    private readonly HashSet<string> _activations = [];
    private (StoreView? View, DateTimeOffset Next, int Count) _planned;

    /// <summary>Somebody has removed a standby copy by its name, perhaps while the one before it was being deleted.</summary>
    public bool WasOneRemoved { get; set; }

    /// <summary>Every snapshot misses its freeze.</summary>
    public bool SnapshotsFail { get; set; }

    /// <summary>The copies that always fail.</summary>
    public Predicate<StandbyPlan> Fails { get; set; } = _ => false;

    public bool ExpectsFence { get; set; } = true;

    /// <summary>Now and then a copy fails for no lasting reason.</summary>
    public bool IsUnreliable { get; set; } = true;

    /// <summary>Is told of each volume that fails over: its name, the two hosts, and the writes that the standby copy has.</summary>
    public Action<string, SimHost, SimHost, ImmutableList<int>>? OnFailover { get; set; }

    public int Freezes { get; private set; }

    public int Failbacks { get; private set; }

    public int Copies { get; private set; }

    public int AutomaticFailovers { get; private set; }

    public int AskedFailovers { get; private set; }

    /// <summary><c>volume failover</c>.</summary>
    public string? FailOver(string volume)
    {
        var refusal = swarm.Try(transaction => Failover.Request(transaction, volume));
        CheckNewFailovers(isAsked: true);
        return refusal;
    }

    /// <summary><c>volume failback</c>.</summary>
    public string? FailBack(string volume) => swarm.Try(transaction =>
    {
        var failback = Failback.Request(transaction, volume, swarm.Cluster.NewId("b"));
        failback.Current.ForEach(copy => swarm.Ledger.FailedOver(copy.Name, swarm.Host(copy.NodeId), null));
        Failbacks++;
    });

    public void Copy()
    {
        _running.RemoveAll(one => !one.Plan.IsValid(swarm.View) || !Deliver(one.Plan, one.At, one.Left));
        foreach (var plan in Due())
        {
            if (plan.Attempt.Failure.Length > 0)
            {
                swarm.Cluster.Commit(plan.Record);
            }
            else if (!_running.Exists(one => one.Plan.Source.Id == plan.Source.Id) && swarm.HostOf(plan.Source.Id) is { IsUp: true } source
                && plan.Copies.TrueForAll(copy => source.Disk.StampOf(copy.Name) is { State: State.Current } own
                && own.Id == copy.Stamp!.Id))
            {
                Freezes++;
                _running.Add((plan, swarm.Cluster.Now, new(plan.Copies.Select(copy => (copy, source.Disk.Volumes[copy.Name].Writes)))));
            }
        }
    }

    /// <summary>A node deletes a standby copy only for a later one with the same volumes, or when it activates one of them.</summary>
    public void CheckingRemovals(Action act)
    {
        var before = All();
        act();
        var after = All();
        foreach (var (host, gone) in before.Where(one => !one.Host.Disk.Volumes.Values.Any(volume => volume.Stamp is { } stamp
            && (stamp.Id, stamp.Name) == (one.Stamp.Id, one.Stamp.Name))))
        {
            var names = before.Where(one => one.Stamp.Id == gone.Id).Select(one => one.Stamp.Name).ToList();
            var isReplaced = after.Where(one => one.Stamp.Sequence > gone.Sequence).GroupBy(one => one.Stamp.Id, one => one.Stamp.Name)
                .Any(later => !names.Except(later).Any());
            if (!isReplaced && !swarm.Ledger.HasForked(gone.Name) && !WasOneRemoved)
            {
                throw new VolumeViolation($"{host.Name} has deleted the last good standby copy of {gone.Name}");
            }
        }
    }

    public void CheckNewFailovers(bool isAsked)
    {
        var orders = swarm.View.Nodes.All.SelectMany(node => node.VolumeOrders, (node, order) => (node, order))
            .Where(one => one.order is { ExpectedState: State.Standby, Stamp: not null } && one.order.Volume != one.order.Stamp.Name
                && _activations.Add(one.order.ToString())).ToList();
        foreach (var (node, order) in orders)
        {
            var name = order.Stamp.Name;
            var lost = VolumeCopy.Named(swarm.View, name).First(copy => copy.IsReplaced);
            var host = swarm.Host(lost.NodeId);
            var isFenced = !isAsked || (lost.Volume.IsFenced && swarm.View.Nodes.Get(lost.NodeId)?.Status.State == NodeState.Down);
            if (isFenced && ExpectsFence && host.Disk.IsMounted(name))
            {
                throw new VolumeViolation($"volume {name} fails over while {host.Name} still writes to it");
            }

            var target = swarm.HostOf(node.Id)!;
            var writes = target.Disk.Volumes.GetValueOrDefault(order.Volume)?.Writes;
            OnFailover?.Invoke(name, host, target, writes ?? []);
            swarm.Ledger.FailedOver(name, host, writes);
        }

        if (orders.GroupBy(one => one.order.Stamp.Name is "data" or "wal" ? "db" : one.order.Stamp.Name, one => one.order.Stamp.Id)
            .FirstOrDefault(ids => ids.Key == "db" && ids.Distinct().Count() > 1 && IsOneService()) is not null)
        {
            throw new VolumeViolation("data and wal fail over to different instants");
        }

        (AutomaticFailovers, AskedFailovers) = orders.Count == 0 ? (AutomaticFailovers, AskedFailovers)
            : isAsked ? (AutomaticFailovers, AskedFailovers + 1) : (AutomaticFailovers + 1, AskedFailovers);

        bool IsOneService() => swarm.View.Services.FindByName("db")!.Spec.Task.Container.Mounts.Count > 1;
    }

    /// <summary>The leader plans again only after a change of the store or at the announced time, and must miss nothing by that.</summary>
    private List<StandbyPlan> Due()
    {
        var plans = StandbyPlan.Due(swarm.View, swarm.Cluster.Now, out var next);
        if (ReferenceEquals(swarm.View, _planned.View) && swarm.Cluster.Now < _planned.Next && plans.Count > _planned.Count)
        {
            throw new VolumeViolation("a standby copy has become due before the announced time");
        }

        _planned = (swarm.View, next, plans.Count);
        return plans;
    }

    private List<(SimHost Host, VolumeStamp Stamp)> All() =>
    [
        .. from host in swarm.Hosts
           from volume in host.Disk.Volumes.Values
           where volume.Stamp?.State == State.Standby
           select (host, volume.Stamp!),
    ];

    /// <summary>False when the attempt has ended.</summary>
    private bool Deliver(StandbyPlan plan, DateTimeOffset at, Queue<(VolumeCopy Copy, ImmutableList<int> Writes)> left)
    {
        plan.Attempt.HasSnapshot = !SnapshotsFail;
        if (SnapshotsFail || Fails(plan) || swarm.HostOf(plan.Attempt.TargetId) is not { IsUp: true, IsFull: false } target
            || (IsUnreliable && swarm.Cluster.Random.Next(8) == 0))
        {
            plan.Attempt.Failure = "the copy has failed";
        }
        else
        {
            var (copy, writes) = left.Dequeue();
            var stamp = plan.StampOf(copy, at);
            target.Disk.Install($"{copy.Name}.standby-{++Copies:d4}", new SimVolume(writes, stamp));
        }

        if (left.Count > 0 && plan.Attempt.Failure.Length == 0)
        {
            return true;
        }

        swarm.Cluster.Commit(plan.Record);
        return false;
    }
}
