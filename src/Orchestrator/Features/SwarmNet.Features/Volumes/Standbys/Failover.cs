using static SwarmNet.Protocol.VolumeStamp.Types;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// Puts standby copies in the place of a group's lost volumes. Each becomes a descendant of the copy that it replaces, so
/// <see cref="CopyRules"/> hands the slots over and releases that copy, also after a restore. Pure.
/// </summary>
/// <param name="Lost">The copies that are out of reach.</param>
/// <param name="Set">What replaces them.</param>
/// <param name="Policy">What their services ask for now.</param>
internal sealed record Failover(List<VolumeCopy> Lost, StandbySet Set, StandbyPolicy? Policy)
{
    // For the kill itself, and for clocks that run at different rates.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(2);

    /// <summary>How long the lost node must have been down until its containers have been killed; null if they have no lease.</summary>
    public TimeSpan? Fence => Lost.TrueForAll(copy => copy.Volume.IsFenced)
        ? TimeSpan.FromSeconds(Lost.Max(copy => copy.Volume.LeaseSeconds)) + s_margin
        : null;

    /// <summary>Whether it happens without a command, after <see cref="Fence"/>.</summary>
    public bool IsAutomatic => Policy?.Failover is not null && Fence is not null && Lost.TrueForAll(copy => copy.IsUsable);

    /// <summary>Null if nothing can replace the copy, and then the obstacle says why.</summary>
    public static Failover? Of(StoreView view, VolumeCopy home, out string obstacle)
    {
        var group = VolumeGroup.Of(view, [home]);
        var needed = StandbyPolicy.Needed(view, group);
        var lost = needed.FindAll(copy => copy.IsReplaced || view.Nodes.Get(copy.NodeId)?.Status?.State is null or NodeState.Down);

        // The others can only be those that an interrupted failover has activated, and the rest must be of their instant.
        var set = StandbySet.All(view).FirstOrDefault(one => lost.TrueForAll(copy => one.For(copy) is not null)
            && needed.Except(lost).All(copy => (copy.NodeId, copy.Stamp?.Id) == (one.Node.Id, one.Stamp.Id)));
        obstacle = !lost.Contains(home) ? $"its node {home.NodeName} is not down, so `swarm volume move` moves it without a loss"
            : VolumeMoves.Active(view).Any(one => one.Move.Names.Intersect(group.Names).Any()) ? "it is being moved"
            : lost.Exists(copy => IsUnderWay(view, copy)) ? "a copy is taking its place already"
            : set is null ? $"no node that is up has a standby copy of {Wording.List(needed.Select(copy => copy.Name))}"
            : !VolumeMoves.CanCopy(set.Node) || FeatureLevel.Of(set.Node) < FeatureLevel.StandbyCopies
                ? $"{Wording.Name(set.Node)}, which has its standby copy, is not ready"
            : lost.Select(copy => VolumeCopy.On(set.Node, copy.Name)).FirstOrDefault(own => own?.Volume.Users.Count > 0) is { } used
                ? $"{used.NodeName}, which has its standby copy, has other data in volume {used.Name}"
            : "";
        return obstacle.Length == 0 ? new(lost, set!, StandbyPolicy.Of(group)) : null;
    }

    /// <summary>What could start a task that waits for its volumes; null if nothing can.</summary>
    public static Failover? For(StoreView view, VolumePlacement placement) => placement.Demand is VolumeDemand.Home or VolumeDemand.Lost
        ? placement.Homes.Select(copies => copies[0]).Where(home => home.IsReplaced || !VolumeMoves.IsReady(view, home.NodeId))
            .Select(home => Of(view, home, out _)).FirstOrDefault(one => one is not null)
        : null;

    /// <summary>Whether a node that is not down has the order to activate a successor of this copy, or has done so.</summary>
    public static bool IsUnderWay(StoreView view, VolumeCopy lost) => lost.Stamp is { } own && view.Nodes.All.Any(node =>
        node.Status?.State != NodeState.Down
        && node.VolumeOrders.Where(order => order.Failure.Length == 0).Select(order => order.Stamp)
            .Concat(node.Volumes.Select(volume => volume.Stamp))
            .Any(stamp => stamp is { State: State.Current } && stamp.DescendsFrom(own)));

    /// <summary><c>volume failover</c>, with its <see cref="Loss"/>.</summary>
    public static async Task<(Failover Begun, string Loss)> RequestAsync(
        ControlApi control, string name, CancellationToken cancellationToken)
    {
        (Failover, string) result = default;
        await control.WriteAsync(
            transaction =>
            {
                var (view, begun) = (transaction.View, Request(transaction, name));
                result = (begun, begun.Loss(view, transaction.Now.ToDateTimeOffset()));
                return view.Cluster!;
            },
            cancellationToken);
        return result;
    }

    /// <summary>Checks and begins a failover. Without a lease there is no fence to wait for.</summary>
    public static Failover Request(StoreTransaction transaction, string name)
    {
        var view = transaction.View;
        var home = VolumeCopy.Homes(view, null, new VolumeUse(name, "", IsWritable: true, IsPerSlot: true)) is [var one] ? one
            : throw Refuse.NotFound(
                $"the swarm has no single current copy of volume {Wording.Plain(name)}: see `swarm volume ls --cluster`");
        var failover = Of(view, home, out var obstacle) ?? throw Refuse.Precondition($"volume {name} does not fail over: {obstacle}");
        if (failover.DownAt(view) + failover.Fence - transaction.Now.ToDateTimeOffset() is { Ticks: > 0 } left)
        {
            throw Refuse.Precondition(
                $"volume {name} does not fail over yet: its tasks on {home.NodeName} may run for another {Wording.Span(left)}");
        }

        failover.Apply(transaction);
        return failover;
    }

    /// <summary>When the lost node went down; null if it has been removed, or is back.</summary>
    public static DateTimeOffset? DownAt(StoreView view, VolumeCopy lost) =>
        view.Nodes.Get(lost.NodeId) is { Status.State: NodeState.Down, Outages: [.., { UpAt: null } outage] }
            ? outage.DownAt.ToDateTimeOffset()
            : null;

    /// <inheritdoc cref="DownAt(StoreView, VolumeCopy)"/>
    public DateTimeOffset? DownAt(StoreView view) => Lost.Max(copy => DownAt(view, copy));

    /// <summary>What the standby copies lack, as the object of "loses".</summary>
    public string Loss(StoreView view, DateTimeOffset now) => Lost.TrueForAll(copy => Set.HasAllOf(view, copy))
        ? "nothing that a task has written"
        : $"what was written after {Set.CopiedAt:u}, which is {Wording.Span((DownAt(view) ?? now) - Set.CopiedAt)} "
            + (DownAt(view) is null ? "ago" : $"before {Lost[0].NodeName} went down");

    public void Apply(StoreTransaction transaction)
    {
        foreach (var copy in Lost)
        {
            VolumeHandover.WithdrawActivations(transaction, copy);
            copy.Order(transaction, null);
            copy.Change(transaction, volume => volume.ReplacedId = copy.Stamp!.Id);
            var standby = Set.For(copy)!;
            standby.Order(transaction, standby.NewOrder(OrderAction.Stamp, copy.Stamp!.Next(Set.Stamp.Id, State.Current)));
        }
    }
}
