using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Orchestrators;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>Why a standby copy does not take over by itself.</summary>
internal enum FailoverObstacle
{
    None,

    // These also stop the command.
    NodeNotDown,
    Moving,
    UnderWay,
    NoCopy,
    StandbyUnfit,
    NoQuorum,

    // The command overrides these.
    NotRequested,
    Interrupted,
    CopyTooOld,
    NotFenced,
}

/// <summary>Whether a group of volumes fails over. The reconciler, the leases, the command and <c>why</c> all act on it. Pure.</summary>
/// <param name="Obstacle">The first condition that does not hold.</param>
/// <param name="Text">The obstacle for people, to follow "because".</param>
/// <param name="Failover">What a command would do; null if it would be refused.</param>
internal sealed record FailoverDecision(FailoverObstacle Obstacle, string Text, Failover? Failover = null)
{
    /// <summary>The node of <see cref="FailoverObstacle.StandbyUnfit"/>.</summary>
    public Node? UnfitNode { get; private init; }

    /// <summary>The decision for a copy that may be lost, and for the companions that can go to the same instant with it.</summary>
    public static FailoverDecision Of(StoreView view, VolumeCopy home, DateTimeOffset now)
    {
        var group = VolumeGroup.Of(view, [home]);
        var decision = OfGroup(view, group, home, now);
        if (decision.Failover is not { } own || home.Volume.Attempt is not { Joint: not null } last)
        {
            return decision;
        }

        foreach (var (other, otherHome) in Companions.Of(view, group, home.NodeId))
        {
            // No volume fails over earlier than it would alone.
            if (otherHome.Volume.Attempt?.TargetId != last.TargetId || OfGroup(view, other, otherHome, now).Failover is not { } alone
                || alone.Fence != own.Fence)
            {
                continue;
            }

            // If only their common instant is too old, they wait together.
            var joint = OfGroup(view, VolumeGroup.Of(view, [.. decision.Failover!.Lost, otherHome]), home, now);
            var waitsTogether = joint.Obstacle == FailoverObstacle.CopyTooOld && otherHome.Volume.Attempt.CopyId == last.CopyId;
            if (joint.Failover is not null && (joint.Obstacle == decision.Obstacle || waitsTogether))
            {
                decision = joint;
            }
        }

        return decision;
    }

    private static FailoverDecision OfGroup(StoreView view, VolumeGroup group, VolumeCopy home, DateTimeOffset now)
    {
        var needed = StandbyPolicy.Needed(view, group);
        var lost = needed.FindAll(copy => copy.IsReplaced || view.Nodes.Get(copy.NodeId)?.Status?.State is null or NodeState.Down);
        if (!lost.Contains(home))
        {
            return new(
                FailoverObstacle.NodeNotDown, $"its node {home.NodeName} is not down, so `swarm volume move` moves it without a loss");
        }

        if (VolumeMoves.Active(view).Any(one => one.Move.Names.Intersect(group.Names).Any()))
        {
            return new(FailoverObstacle.Moving, "it is being moved");
        }

        if (lost.Exists(copy => IsUnderWay(view, copy)))
        {
            return new(FailoverObstacle.UnderWay, "a copy is taking its place already");
        }

        var decision = OfStandbys(view, group, needed, lost, now);
        if (decision is { Obstacle: FailoverObstacle.None, Failover.Fence: null })
        {
            return new(FailoverObstacle.NotFenced, $"{home.NodeName} has no fence in force, so its tasks may still run", decision.Failover);
        }

        return decision;
    }

    /// <summary>The decision for a task that waits for lost volumes; null if it does not.</summary>
    public static FailoverDecision? For(StoreView view, VolumePlacement placement, DateTimeOffset now)
    {
        if (placement.Demand is not (VolumeDemand.Home or VolumeDemand.Lost))
        {
            return null;
        }

        return placement.Homes.Select(copies => copies[0]).Where(home => home.IsReplaced || !VolumeMoves.IsReady(view, home.NodeId))
            .Select(home => Of(view, home, now)).OrderBy(decision => decision.Failover is null).FirstOrDefault();
    }

    /// <summary>The decision that would follow if the copy's node were fenced, and died now.</summary>
    public static FailoverDecision IfLost(StoreView view, VolumeCopy home, DateTimeOffset now)
    {
        if (LosesQuorumWithout(view, home.NodeId))
        {
            return new(FailoverObstacle.NoQuorum, $"the managers would have no quorum without {home.NodeName}");
        }

        var group = VolumeGroup.Of(view, [home]);
        var needed = StandbyPolicy.Needed(view, group);
        return OfStandbys(view, group, needed, [.. needed.Where(copy => copy.NodeId == home.NodeId).DefaultIfEmpty(home)], now);
    }

    /// <summary>Whether a failover is due before a silent node's grace has ended, which takes twice as long after an election.</summary>
    public static bool EndsGrace(StoreView view, string nodeId, TimeSpan down, DateTimeOffset now)
    {
        if (view.Nodes.Get(nodeId) is not { } node || !OutageGrace.IsRunning(node))
        {
            return false;
        }

        // The grace is for all of a node's tasks. None may lose it that would then start elsewhere without its data.
        if (view.TasksOfNode(nodeId).Any(task => OutageGrace.Keeps(node, task) && !WaitsForItsData(task)))
        {
            return false;
        }

        return VolumeCopy.In(node).Where(copy => copy.Volume.IsFenced).Select(copy => Of(view, copy, now))
            .Any(decision => decision.Obstacle == FailoverObstacle.None && down >= decision.Failover!.Delay(view));

        bool WaitsForItsData(SwarmTask task) => view.Services.Get(task.ServiceId)?.Spec is not { } spec || spec.Global is not null
            || ServiceStates.ProjectOf(spec.Annotations) is not null || KeptVolumes.Of(view, task).Count > 0
            || HostPaths.HostPin.Of(view, task) is not null;
    }

    /// <summary>Whether the managers that stay up would be no majority without this node.</summary>
    public static bool LosesQuorumWithout(StoreView view, string nodeId)
    {
        var absent = view.Managers.Count(node =>
            node.Id == nodeId || node.Status?.State == NodeState.Down || node.Description?.IsShuttingDown == true);
        return absent > 0 && 2 * absent >= view.Managers.Count();
    }

    /// <summary>Whether a node that is not down is about to activate a successor of this copy, or has done so.</summary>
    public static bool IsUnderWay(StoreView view, VolumeCopy lost)
    {
        if (lost.Stamp is not { } own)
        {
            return false;
        }

        return Failback.AwaitsTasks(view, lost) || view.Nodes.All.Where(node => node.Status?.State != NodeState.Down).SelectMany(StampsOf)
            .Any(stamp => stamp is { State: State.Current } && stamp.DescendsFrom(own));

        static IEnumerable<VolumeStamp?> StampsOf(Node node) =>
            node.VolumeOrders.Where(order => order.Failure.Length == 0).Select(order => order.Stamp)
                .Concat(node.Volumes.Select(volume => volume.Stamp));
    }

    private static FailoverDecision OfStandbys(
        StoreView view, VolumeGroup group, List<VolumeCopy> needed, List<VolumeCopy> lost, DateTimeOffset now)
    {
        // The others can only be those that an interrupted failover has activated, and the rest must be of their instant.
        var sets = StandbySet.Of(view, lost)
            .Where(set => needed.Except(lost).All(copy => (copy.NodeId, copy.Stamp?.Id) == (set.Node.Id, set.Stamp.Id))).ToList();
        if (sets.Count == 0)
        {
            return new(
                FailoverObstacle.NoCopy, $"no node that is up has a standby copy of {Wording.List(needed.Select(copy => copy.Name))}");
        }

        var fitness = new GroupFitness(view, group, isAsked: false);
        if (sets.Find(set => fitness.StandbyObstacle(set.Node, lost) is null) is not { } fit)
        {
            var node = sets[0].Node;
            var text = $"its standby copy is on {Wording.Name(node)}, and {fitness.StandbyObstacle(node, lost)}";
            return new(FailoverObstacle.StandbyUnfit, text) { UnfitNode = node };
        }

        return OfPolicy(view, new Failover(lost, fit), StandbyPolicy.Of(group), now);
    }

    private static FailoverDecision OfPolicy(StoreView view, Failover failover, StandbyPolicy? policy, DateTimeOffset now)
    {
        if (policy?.Failover is null)
        {
            return new(FailoverObstacle.NotRequested, $"no service of it has the label {KnownLabels.VolumeFailover}", failover);
        }

        if (!failover.Lost.TrueForAll(copy => copy.IsUsable))
        {
            return new(FailoverObstacle.Interrupted, "an earlier move or failover was interrupted", failover);
        }

        // The host may only be rebooting, so waiting is better than losing more than was accepted.
        var loss = failover.LostSpan(view, now);
        var accepted = policy.AcceptedLoss(failover.Lost);
        if (loss > accepted)
        {
            var text =
                $"its standby copy lacks {Wording.Span(loss)} of writes, and {KnownLabels.VolumeMaxLoss} is {Wording.Span(accepted)}";
            return new(FailoverObstacle.CopyTooOld, text, failover);
        }

        return new(FailoverObstacle.None, "", failover);
    }
}
