using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>Tells the scheduler which nodes have the volumes of a pending task, and whether the task must wait for them. Pure.</summary>
internal static class VolumeRouter
{
    /// <summary>How the error of a task that waits for its volumes starts.</summary>
    public const string Waiting = "waiting for volume ";

    public static TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (task.NodeId.Length > 0 || VolumeUse.Of(task) is not { Count: > 0 } uses
            || view.Services.Get(task.ServiceId)?.Spec is not { } spec)
        {
            return null;
        }

        if (view.TasksOfSlot(SlotKey.Of(task)).Any(VolumeRecorder.IsDue))
        {
            return new([], IsRequired: true);
        }

        if (VolumeMoves.Active(view).FirstOrDefault(one => uses.Exists(use => one.Move.Names.Contains(use.Name))) is ({ } source, { } move))
        {
            var way = $"from {Wording.Name(source)} to {Wording.NodeName(view, move.TargetId)}";
            return new([], IsRequired: true)
            {
                Message = $"moving volume {Wording.List(move.Names)} {way}: {Wording.Bytes(move.Bytes)} copied",
            };
        }

        if (Homes(view, spec, uses) is not { Count: > 0 } homes)
        {
            return null;
        }

        var stays = VolumePolicy.Stays(view, spec);
        var common = homes.Select(copies => copies.Select(copy => copy.NodeId)).Aggregate((a, b) => a.Intersect(b)).ToList();
        var ids = common.Count > 0 || stays ? common : homes[0].ConvertAll(copy => copy.NodeId);
        var nodes = ids.Select(view.Nodes.Get).OfType<Node>().Where(node => node.Status?.State != NodeState.Down && !node.IsDrained())
            .ToList();
        if (nodes.Exists(node => IsStopping(view, node, uses[0].Slot)))
        {
            // The old task still writes, and holds ports and reservations. Only a task that is not started yet may join it.
            return new(task.DesiredState == TaskState.Ready ? ids : [], IsRequired: true);
        }

        // After a failover, nodes are unknown until they reconnect or are marked down.
        return nodes.Exists(node => node.Status?.State != NodeState.Ready) ? new(ids, IsRequired: true)
            : new(ids, stays, !stays ? "" : Waiting + Describe(homes)
                + (VolumeFollower.NextMove(view, task, default) is null ? "" : " to move"));
    }

    /// <summary>For each volume that exists somewhere, the copies with the slot's data.</summary>
    public static List<List<VolumeCopy>> Homes(StoreView view, ServiceSpec spec, List<VolumeUse> uses) =>
        [.. uses.Select(use => VolumeCopy.Homes(view, spec, use)).Where(copies => copies.Count > 0)];

    private static string Describe(List<List<VolumeCopy>> homes) => Wording.List(
        homes.Select(copies => $"{copies[0].Volume.Name} on {Wording.List(copies.Select(copy => copy.NodeName))}"));

    // By name, because the service may have been removed and created again.
    private static bool IsStopping(StoreView view, Node node, string slot) => view.TasksOfNode(node.Id).Any(other =>
        other.DesiredState > TaskState.Complete && !other.IsFinished() && other.Status.State >= TaskState.Assigned
        && $"{Wording.ServiceOf(other)}.{other.Slot}" == slot);
}
