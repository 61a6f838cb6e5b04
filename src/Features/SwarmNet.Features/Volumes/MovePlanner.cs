using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>What the policy <c>follow</c> does for a task that the node with its volumes does not take.</summary>
internal abstract record FollowPlan
{
    /// <summary>The task's node takes it, or is out of reach for now.</summary>
    public sealed record NoMove : FollowPlan;

    public sealed record Move(VolumeGroup Group, Node Target, DateTimeOffset NotBefore) : FollowPlan;

    public sealed record Blocked(string Obstacle) : FollowPlan;
}

/// <summary>Decides whether a group of volumes can move, and where to. Pure.</summary>
/// <param name="view">The store.</param>
/// <param name="group">What would move.</param>
/// <param name="isAsked">Whether somebody asks for the move. That overrides <c>stay</c>, and accepts replacing the target's data.</param>
internal sealed class MovePlanner(StoreView view, VolumeGroup group, bool isAsked)
{
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(5);

    private readonly List<string> _names = group.Names;
    private readonly GroupFitness _fitness = new(view, group, isAsked) { IsMove = true };

    /// <summary>The plan for a pending task of a service that follows its volumes.</summary>
    public static FollowPlan Follow(StoreView view, SwarmTask task, ServiceSpec spec, VolumePlacement placement)
    {
        var filters = new FilterRun(view, task);
        var sources = placement.Homes.ConvertAll(copies => view.Nodes.Get(copies[0].NodeId));
        var pin = HostPin.Of(view, task);
        var homes = placement.NodeIds.Where(id => pin is null || pin.NodeId == id).Select(view.Nodes.Get).OfType<Node>();

        // A host that shuts down would cut the copy off, and it will be back.
        if (sources.Count == 0 || sources.Exists(node => node is not { Status.State: NodeState.Ready, Description.IsShuttingDown: false })
            || homes.Any(node => filters.Passes(AfterStops(view, node))))
        {
            return new FollowPlan.NoMove();
        }

        var group = VolumeGroup.Of(view, placement.Homes.Select(copies => copies[0]));
        if (!VolumePolicy.Of(view, spec).LeadsMoves && group.Members.Find(member => member.IsPlaced) is { } running)
        {
            return new FollowPlan.Blocked(
                $"{Wording.Name(view, running.Task)} uses it, and is stopped only for a service that asks for follow");
        }

        var planner = new MovePlanner(view, group, isAsked: false);
        return planner.ChooseTarget(task) is { } target
            ? new FollowPlan.Move(group, target, planner.Failed().Select(RetryAt).DefaultIfEmpty().Max())
            : new FollowPlan.Blocked(planner.Summary());
    }

    /// <summary>Why the group cannot go to this node; null if it can.</summary>
    public string? Obstacle(Node target) => group.Copies.FindAll(copy => copy.NodeId != target.Id) is { Count: > 0 } leaving
        ? OfSources(leaving) ?? OfUsers(leaving) ?? OfHostPaths(target) ?? _fitness.Obstacle(target, leaving)
        : "it is there already";

    /// <summary>
    /// The best node for the group: one without a failed move, then one that has a part of it, then one without other data of that name,
    /// then the one to which most of its project's data has gone, then one with an earlier copy. Nodes that have refused it come last, and
    /// take turns.
    /// </summary>
    public Node? ChooseTarget(SwarmTask task)
    {
        var (failed, filters) = (Failed(), new FilterRun(view, task));
        var ofProject = ProjectNodes().ToLookup(id => id);
        Node? target = null;
        foreach (var rank in view.Nodes.All.OrderBy(node => node.Id, StringComparer.Ordinal).Where(node => Obstacle(node) is null)
            .GroupBy(node => (
                failed.Max(move => (int?)move.RefusedTargetIds.IndexOf(node.Id)),
                failed.Exists(move => move.TargetId == node.Id),
                !group.Copies.Exists(copy => copy.NodeId == node.Id),
                _names.Exists(name => VolumeCopy.On(node, name)?.IsOwned == true),
                -ofProject[node.Id].Count(),
                !Precopies.HasBasis(node, group.Copies)))
            .OrderBy(rank => rank.Key))
        {
            var nodes = rank.Select(node => GroupFitness.InfoOf(view, node, _names)).ToList();
            _ = target is not null || SpreadTree.Build(nodes, task, StrategyLabel.Of(view, task.ServiceId), default)
                .TryPlace(task, node => target = node.Node, filters, default);
        }

        return target;
    }

    /// <summary>A node that only its full disk rules out. It either makes room or refuses, and the tasks run on meanwhile.</summary>
    public Node? FindFullTarget() => view.Nodes.All.Where(node => node.Description is { DiskProblem.Length: > 0 })
        .OrderBy(node => node.Id, StringComparer.Ordinal)
        .FirstOrDefault(node => Obstacle(new Node(node) { Description = { DiskProblem = "" } }) is null);

    /// <summary>Why no node takes the group.</summary>
    public string Summary() => OfSources(group.Copies) ?? OfUsers(group.Copies)
        ?? "no other node takes it" + string.Concat(view.Nodes.All.Where(node => group.Copies.Exists(copy => copy.NodeId != node.Id))
            .OrderBy(node => !Filter.IsReady(node)).Take(3).Select(node => $"; {Wording.Name(node)}: {Obstacle(node)}"));

    public static DateTimeOffset RetryAt(VolumeMove move) =>
        move.FailedAt.ToDateTimeOffset() + (s_firstRetry * (1 << (int)Math.Min(move.Failures, 6)));

    /// <summary>No data moves for a port or a reservation that a stopping task is about to free.</summary>
    private static NodeInfo AfterStops(StoreView view, Node node)
    {
        var info = new NodeInfo(node);
        view.TasksOfNode(node.Id).Where(task => task.DesiredState <= TaskState.Complete || task.Status.Details is { Obstacle.Length: > 0 })
            .ToList().ForEach(info.Set);
        return info;
    }

    /// <summary>For each other volume of the group's project, the node that has it or is getting it. Replicas must spread.</summary>
    private IEnumerable<string> ProjectNodes()
    {
        if (Standbys.Companions.ProjectOf(group) is not { } project || group.Members.Exists(member => Spreads(member.Spec)))
        {
            return [];
        }

        var moves = VolumeMoves.Active(view).Select(one => one.Move).ToList();
        return
            from service in view.Services.All
            where ServiceStates.ProjectOf(service.Spec.Annotations) == project && !Spreads(service.Spec)
            from use in VolumeUse.Of(service.Spec).ExceptBy(_names, use => use.Name)
            from home in VolumeCopy.Homes(view, service.Spec, use).Take(1)
            select moves.Find(move => move.Names.Contains(home.Name))?.TargetId ?? home.NodeId;

        static bool Spreads(ServiceSpec spec) =>
            spec.Global is not null || (spec.Replicated?.Replicas > 1 && VolumeUse.Of(spec).TrueForAll(use => use.IsPerSlot));
    }

    private List<VolumeMove> Failed() =>
        [.. VolumeMoves.All(view).Select(one => one.Move).Where(move => move.Failure.Length > 0 && move.Names.Intersect(_names).Any())];

    private string? OfHostPaths(Node target) => group.Members
        .Select(member => HostPin.Of(view, member.Task) is { } pin && pin.NodeId != target.Id
            ? $"{Wording.Name(view, member.Task)} also writes to {pin.PathList} of {pin.NodeName}"
            : null)
        .FirstOrDefault(text => text is not null);

    private string? OfSources(List<VolumeCopy> leaving) => ReachPolicy.Refusal(view.Cluster?.Spec, ReachLevel.All)
        ?? leaving.Select(copy => copy switch
        {
            _ when view.Nodes.Get(copy.NodeId) is { Description.MovesVolumes: false } =>
                $"a Docker Engine keeps the volumes of {copy.NodeName}, and cannot copy them",
            _ when view.Nodes.Get(copy.NodeId) is not { } node || !VolumeMoves.CanCopy(node) || VolumeRestore.IsStale(node) =>
                $"{copy.NodeName} is not ready, or cannot copy volumes",
            _ when VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(copy.Name)) => "it is being moved already",
            { Volume.IsFixed: true } => $"volume {copy.Name} has driver options, and only volumes in the daemon's own folder are copied",
            { IsUsable: false } when copy.OpenOrder(view)?.Stamp?.State != VolumeStamp.Types.State.Current =>
                $"volume {copy.Name} on {copy.NodeName} is not the current copy",
            _ when leaving.Find(other => other.Name == copy.Name && other.NodeId != copy.NodeId) is { } other =>
                $"its services use two volumes named {copy.Name}, on {copy.NodeName} and on {other.NodeName}",
            _ when !isAsked
                && !leaving.Exists(other => other.NodeId == copy.NodeId && other.IsTrusted(VolumeCopy.Named(view, other.Name))) =>
                $"no task has used volume {copy.Name} on {copy.NodeName}, so it is moved only on request",
            _ => null,
        }).FirstOrDefault(text => text is not null);

    private string? OfUsers(List<VolumeCopy> leaving) => leaving.Select(copy => GroupFitness.Unstoppable(view, copy, isMove: true))
        .Concat(group.Members.Select(member =>
            !isAsked && member.IsLive && VolumePolicy.Of(view, member.Spec).Kind == PolicyKind.Stay
                ? $"{Wording.Name(view, member.Task)} uses it too, and has the volume policy stay"
                : null))
        .FirstOrDefault(text => text is not null);
}
