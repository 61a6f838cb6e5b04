using SwarmNet.Manager.Scheduler;
using static SwarmNet.Features.Diagnostics.Remedies;

namespace SwarmNet.Features.Volumes;

/// <summary>What lets a task start that waits for its volumes. The simulation runs these texts. Pure.</summary>
internal static class VolumeRemedies
{
    private const string JoinAll = "join the hosts that have left the swarm again";

    /// <summary>The alternatives in one text. Those that keep all data come first.</summary>
    public static string Of(
        StoreView view, SwarmTask task, VolumePlacement placement, Standbys.Failover? failover) => string.Join(Or, placement.Demand switch
        {
            VolumeDemand.Home => ForHome(view, task, placement, failover),
            VolumeDemand.Sibling when placement.NodeIds.Count == 0 => [$"wait until {Wording.Name(view, placement.Sibling!)} has started"],
            VolumeDemand.Sibling => Admit(view, view.Nodes.Get(placement.Sibling!.NodeId)!, [task]),
            VolumeDemand.Unreported => ForUnreported(view, placement.Unreported.Find(node => node.Status?.State == NodeState.Down)),
            VolumeDemand.Diverged => [ForDiverged(view, placement.Copies)],
            VolumeDemand.Lost => ForLost(view, placement, failover),
            _ => placement.Copies.Take(1).Select(copy => Reach(view, copy.NodeId, copy.NodeName)
                ?? (!copy.Volume.IsReleased ? $"release the old copy ({Release(view, copy)})" : null)
                ?? $"delete the old copy (`swarm volume rm --node {NodeOf(view, copy)} {copy.Name}`)"),
        });

    public static string Release(StoreView view, VolumeCopy copy) => $"`swarm volume release {copy.Name} {NodeOf(view, copy)}`";

    public static string ForDiverged(StoreView view, List<VolumeCopy> copies) =>
        "compare them with `swarm volume export --node`, and release each that you do not want ("
        + string.Join(
            ", ", copies.Select(copy => Release(view, copy) + (copy.Stamp is null ? "" : $" for generation {copy.Stamp.Generation}")))
        + ")";

    /// <summary>A user's text as one word of a shell command.</summary>
    public static string Quote(string text) => $"'{Wording.Plain(text).Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>A node in a command: its name, or its ID if a host has joined again under that name.</summary>
    public static string NodeOf(StoreView view, string id, string name) =>
        view.Nodes.All.Any(node => node.Id != id && Wording.Name(node) == name)
        || view.Cluster!.RemovedNodeVolumes.Any(node => node.NodeId != id && node.NodeName == name) ? id : name;

    private static string NodeOf(StoreView view, Node node) => NodeOf(view, node.Id, Wording.Name(node));

    private static string NodeOf(StoreView view, VolumeCopy copy) => NodeOf(view, copy.NodeId, copy.NodeName);

    private static string Move(StoreView view, VolumeCopy copy, string target) =>
        $"`swarm volume move --from {NodeOf(view, copy)} {copy.Name} {target}`";

    /// <summary>Whether <c>volume move</c> would make the copy current on its own node. It is tried, and nothing is stored.</summary>
    private static bool CanGoOnWith(StoreView view, VolumeCopy copy)
    {
        try
        {
            var node = view.Nodes.Get(copy.NodeId)!;
            VolumeMoves.Request(new StoreTransaction(view, view.Index + 1, default), "", copy.Name, node, node);
            return true;
        }
        catch (ControlException)
        {
            return false;
        }
    }

    /// <summary>How to get a copy back; null if its node is there. A copy without a stamp is not recognized under a new node ID.</summary>
    private static string? Reach(StoreView view, VolumeCopy copy) => Reach(view, copy.NodeId, copy.NodeName) is not { } remedy ? null
        : VolumeCopy.Named(view, copy.Name).Find(other => other.NodeName == copy.NodeName && other is { IsOwned: false, IsUsable: true }
            && Reach(view, other.NodeId, other.NodeName) is null && CanGoOnWith(view, other)) is { } returned
            ? $"use the volume that {copy.NodeName} has brought back ({Move(view, returned, NodeOf(view, returned))})"
            : IsReady(view, copy.NodeName) ? JoinAll : remedy;

    /// <summary>How to get a node back; null if it is there.</summary>
    private static string? Reach(StoreView view, string nodeId, string name) => view.Nodes.Get(nodeId) switch
    {
        null => $"join {name} to the swarm again",
        { Status.State: NodeState.Down } => $"start {name} again",
        _ => null,
    };

    private static bool IsReady(StoreView view, string name) =>
        view.Nodes.All.Any(node => node.Status?.State == NodeState.Ready && Wording.Name(node) == name);

    private static IEnumerable<string> ForHome(StoreView view, SwarmTask task, VolumePlacement placement, Standbys.Failover? failover)
    {
        var homes = placement.Homes.ConvertAll(copies => copies[0]);
        if (homes.Find(copy => Reach(view, copy) is not null) is { } away)
        {
            var lost = homes.FindAll(copy => copy.NodeId == away.NodeId);
            var find = Reach(view, away)!;
            return [find, .. find == JoinAll ? GoOn(view, away) : [], .. FailOver(failover), .. GoBack(view, away),
                StartEmpty(view, lost)];
        }

        var group = VolumeGroup.Of(view, homes);
        var target = new MovePlanner(view, group, isAsked: true).ChooseTarget(task);
        var leaving = group.Copies.Find(copy => copy.NodeId != target?.Id);
        string[] move = target is null || leaving is null ? []
            : [$"move the data ({Move(view, leaving, NodeOf(view, target))})"];
        var home = view.Nodes.Get(homes[0].NodeId)!;

        // Volumes that are apart must come together, so nothing else helps, and giving one up would break the rest.
        return placement.NodeIds.Count > 0 ? [.. Admit(view, home, [task]), .. move, StartEmpty(view, homes)]
            : move.Length > 0 ? move
            : group.Copies.Find(copy => Reach(view, copy) is not null) is { } other ? [Reach(view, other)!]
            : Admit(view, home, [.. group.Members.Where(member => member.IsLive).Select(member => member.Task)]);
    }

    /// <summary>How to make a node take the tasks.</summary>
    public static string[] Admit(StoreView view, Node node, List<SwarmTask> tasks)
    {
        List<string> commands = node.Spec?.Availability is null or NodeAvailability.Active ? []
            : [$"`swarm node update --availability active {NodeOf(view, node)}`"];
        commands.AddRange(
            from task in tasks
            from text in view.Services.Get(task.ServiceId)?.Spec.Task.Placement?.Constraints ?? []
            where Constraint.TryParse([text], out var parsed, out _) && !Constraint.AllMatch(parsed, node)
            select Wording.Update(task, $"--constraint-rm {Quote(text)}"));
        return [Reach(view, node.Id, Wording.Name(node))
            ?? $"make {Wording.Name(node)} available to it" + (commands.Count > 0 ? $" ({string.Join(", ", commands.Distinct())})" : "")];
    }

    private static string[] ForUnreported(StoreView view, Node? down) => down is null ? ["wait until the nodes have reconnected"]
        : IsReady(view, Wording.Name(down))
            ? [$"remove the former node of {Wording.Name(down)}, which has joined again (`swarm node rm {down.Id}`)"]
            : [$"start {Wording.Name(down)} again", $"give up what it may have (`swarm node rm {NodeOf(view, down)}`)"];

    private static IEnumerable<string> ForLost(StoreView view, VolumePlacement placement, Standbys.Failover? failover)
    {
        var copy = placement.Copies[0];
        var find = view.Nodes.All.Where(node => copy.IsReplaced).SelectMany(
                node => node.VolumeOrders.Where(order => order.Stamp?.DescendsFrom(copy.Stamp!) == true),
                (node, order) => Reach(view, node.Id, Wording.Name(node)) ?? $"correct this on {Wording.Name(node)}: {order.Failure}")
            .FirstOrDefault()
            ?? Reach(view, copy)
            ?? (copy.Stamp is { SuccessorNodeId.Length: > 0 } stamp && !IsReady(view, stamp.SuccessorNodeName)
                ? Reach(view, stamp.SuccessorNodeId, stamp.SuccessorNodeName)
                : null)
            ?? VolumeCopy.Where(view, volume => volume.Stamp?.State == VolumeStamp.Types.State.Arriving).Where(copy.IsRelatedTo)
                .Select(arriving => arriving.OpenOrder(view) is { Failure: { Length: > 0 } failure }
                    ? $"correct this on {arriving.NodeName}: {failure}" : null)
                .FirstOrDefault()
            ?? JoinAll;
        var arrived = VolumeCopy.Where(view, volume => volume.Stamp?.State == VolumeStamp.Types.State.Arriving).Where(copy.IsRelatedTo)
            .Select(other => other with { Volume = new NodeVolume { Name = copy.Name } })
            .Where(other => Reach(view, other.NodeId, other.NodeName) is null && CanGoOnWith(view, other)).Take(1)
            .Select(other => $"go on with the copy that a move has left on {other.NodeName} ({Move(view, other, NodeOf(view, other))})");
        return [find, .. GoOn(view, copy), .. arrived, .. FailOver(failover), .. GoBack(view, copy), StartEmpty(view, [copy])];
    }

    private static IEnumerable<string> FailOver(Standbys.Failover? failover) =>
        failover is not null
            ? [$"go on from the standby copy on {Wording.Name(failover.Set.Node)} (`swarm volume failover {failover.Lost[0].Name}`)"]
            : [];

    /// <summary>The volumes of that name that no slot uses. The store cannot tell whether one has taken the lost copy's place.</summary>
    private static IEnumerable<string> GoOn(StoreView view, VolumeCopy lost) => VolumeCopy.Named(view, lost.Name)
        .Where(other => other is { IsUsable: true, IsOwned: false, Volume: { IsReleased: false, IsBlank: false, IsRemote: false } }
            && Reach(view, other) is null)
        .OrderBy(other => other.Stamp is null).Where(other => CanGoOnWith(view, other)).Take(3)
        .Select(other => $"{GoOnWith} on {other.NodeName} if it is newer ({Move(view, other, NodeOf(view, other))})");

    /// <summary>The latest old copy that is within reach.</summary>
    private static IEnumerable<string> GoBack(StoreView view, VolumeCopy lost) => VolumeCopy.Named(view, lost.Name)
        .Where(copy => (copy.IsRelatedTo(lost) || copy == lost) && copy is { IsUsable: false, Volume.IsMissing: false }
            && Reach(view, copy) is null)
        .OrderByDescending(copy => copy.Stamp!.Generation).Where(copy => CanGoOnWith(view, copy)).Take(1)
        .Select(copy => $"{GoBackTo} on {copy.NodeName} ({Move(view, copy, NodeOf(view, copy))})");

    private static string StartEmpty(StoreView view, List<VolumeCopy> copies) =>
        $"start without the data ({string.Join(", ", copies.Select(copy => Release(view, copy)))})";
}
