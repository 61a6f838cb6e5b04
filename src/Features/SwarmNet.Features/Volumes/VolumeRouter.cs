using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>Puts a <see cref="VolumePlacement"/> into the scheduler's terms, and into words. Pure.</summary>
internal static class VolumeRouter
{
    public static TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (task.NodeId.Length > 0)
        {
            return GlobalUsers.Route(view, task);
        }

        return RecordRoom.Restrict(view, task, RouteToData(view, task));
    }

    /// <summary>Whether a pending task can run only on nodes that are down, drained or removed, and its data will not move.</summary>
    public static bool AwaitsLostNode(StoreView view, SwarmTask task) => task is { NodeId: "", Status.State: TaskState.Pending }
        && RouteToData(view, task) is { IsRequired: true, NodeIds.Count: > 0 } route
        && route.NodeIds.All(id => Manager.Orchestrators.SlotRestarter.IsNodeLost(view.Nodes.Get(id)))
        && PlanOf(view, task, VolumePlacement.Of(view, task)) is not FollowPlan.Move;

    /// <summary>A volume as people know it: an anonymous one by its path in the container.</summary>
    public static string NameOf(SwarmTask task, string volume) =>
        task.SlotVolumes?.Volumes.FirstOrDefault(one => one.Name == volume) is { } anonymous ? Wording.Plain(anonymous.Path) : volume;

    /// <summary>What the policy <c>follow</c> does for the task; null if it has another, or does not wait for its home.</summary>
    public static FollowPlan? PlanOf(StoreView view, SwarmTask task, VolumePlacement? placement) =>
        placement is { Demand: VolumeDemand.Home } && view.Services.Get(task.ServiceId)?.Spec is { } spec
            && VolumePolicy.Of(view, spec).Follows
            ? MovePlanner.Follow(view, task, spec, placement)
            : null;

    public static string? MessageOf(StoreView view, SwarmTask task, VolumePlacement? placement) => placement?.Move is ({ } source, { } move)
        ? $"moving volume {Wording.List(move.Names.Select(name => NameOf(task, name)))} from {Wording.Name(source)} "
            + $"to {Wording.NodeName(view, move.TargetId)}: {Wording.Bytes(move.Bytes)} copied"
            + (move.PrecopyFailure.Length > 0 ? $"; it could not be copied while the task ran: {move.PrecopyFailure}" : "")
        : null;

    /// <summary>Empty for a wait that ends by itself.</summary>
    public static string ErrorOf(StoreView view, SwarmTask task, VolumePlacement placement)
    {
        var names = Wording.List(VolumeUse.Of(task).Select(use => NameOf(task, use.Name)));
        var nodes = Wording.List(placement.Copies.Select(copy => copy.NodeName));
        var doubted = placement.Copies is [var first, ..] ? NameOf(task, first.Name) : "";
        return placement.Demand switch
        {
            VolumeDemand.Home => "waiting for volume "
                + Wording.List(placement.Homes.Select(
                    copies => $"{NameOf(task, copies[0].Name)} on {Wording.List(copies.Select(copy => copy.NodeName))}"))
                + (PlanOf(view, task, placement) is FollowPlan.Move ? " to move" : ""),
            VolumeDemand.Sibling => $"waiting for volume {names} on {Wording.NodeName(view, placement.Sibling!.NodeId)}",
            VolumeDemand.AvoidOldCopies => $"waiting for a node without an old copy of volume {doubted}, which is on {nodes}",
            VolumeDemand.Unreported =>
                $"waiting for {Wording.List(placement.Unreported.Select(Wording.Name))} to report volume {names} after the restore",
            VolumeDemand.Diverged => $"waiting for volume {doubted}, whose copies on {nodes} have diverged",
            VolumeDemand.Lost => $"waiting for volume {doubted}, which {Fate(placement.Copies[0])}",
            _ => "",
        };
    }

    private static TaskRoute? RouteToData(StoreView view, SwarmTask task)
    {
        var (route, pin) = (RouteToVolumes(view, task), HostPin.Of(view, task));
        if (pin is null)
        {
            return route ?? (HostPin.OfNeighbour(view, task) is { } neighbour ? new([neighbour.NodeId], IsRequired: false) : null);
        }

        return route is { IsRequired: true }
            ? route with { NodeIds = [.. route.NodeIds.Where(id => id == pin.NodeId)] }
            : new([pin.NodeId], IsRequired: true, pin.Error);
    }

    private static TaskRoute? RouteToVolumes(StoreView view, SwarmTask task)
    {
        if (VolumePlacement.Of(view, task) is { } placement)
        {
            return new(placement.NodeIds, placement.Demand != VolumeDemand.Preference, ErrorOf(view, task, placement))
            {
                Message = MessageOf(view, task, placement),
            };
        }

        // The paths of the slot's last task are about to be recorded.
        var isSettling = VolumeUse.MayHaveAny(task) && view.TasksOfSlot(SlotKey.Of(task)).Any(VolumeRecorder.IsDue);
        return isSettling ? new([], IsRequired: true) : null;
    }

    private static string Fate(VolumeCopy copy) => copy.Stamp switch
    {
        _ when copy.Volume.IsMissing => $"is no longer on {copy.NodeName}",
        _ when copy is { IsReplaced: true, Volume.Failback: not null } => $"was going back from {copy.NodeName} to its earlier copy",
        _ when copy.IsReplaced => $"was failing over from {copy.NodeName} to its standby copy",
        { SuccessorNodeName: { Length: > 0 } successor } => $"was moving or has moved from {copy.NodeName} to {successor}",
        { State: VolumeStamp.Types.State.Released } => $"was released on {copy.NodeName}",
        { State: VolumeStamp.Types.State.Arriving or VolumeStamp.Types.State.Standby } => $"was arriving on {copy.NodeName}",
        _ => $"has an unreadable stamp on {copy.NodeName}",
    };
}
