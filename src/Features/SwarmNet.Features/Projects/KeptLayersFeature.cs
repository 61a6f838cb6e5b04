using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Projects;

/// <summary>
/// As under Compose, the files of a project's container last while its specification and its node stay the same. The daemon lists this
/// after the features that tie a task to a node, because it only prefers one.
/// </summary>
internal sealed class KeptLayersFeature : ManagerFeature
{
    public override TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (task is not { KeptLayer.NodeId: var nodeId, NodeId.Length: 0 }
            || view.Nodes.Get(nodeId) is not { } node || !Filter.IsReady(node))
        {
            return null;
        }

        var earlier = SlotOf(view, task).Tasks.FindAll(other => other.Id != task.Id && other.NodeId == nodeId);
        if (earlier.Exists(other => other.IsMoving()) || earlier is [.., { Status.State: TaskState.Rejected }])
        {
            // Somebody has asked for another node, or this one cannot run the task any more.
            return null;
        }

        // The old task holds its ports and reservations until it has stopped.
        var isStopping = earlier.Exists(other => !other.IsFinished() && other.Status.Details is not { Obstacle.Length: > 0 });
        return new([nodeId], IsRequired: isStopping);
    }

    internal override void PrepareTask(StoreView view, Service service, SwarmTask task)
    {
        if (service.JobStatus is not null || !ReplicaNames.IsOfProject(task)
            || SlotOf(view, task).Tasks.FindLast(SlotIdentity.HasStarted) is not { } last || !RunsTheSame(last, service.Spec))
        {
            return;
        }

        // Two containers that run at the same time cannot have one layer.
        var startsFirst = new UpdateTurns(service).Config.Order == UpdateConfig.Types.UpdateOrder.StartFirst;
        if (startsFirst && last.IsRunnable() && !last.IsFinished() && !StopsFirst(view, service, last))
        {
            return;
        }

        task.KeptLayer = last.KeptLayer?.NodeId == last.NodeId ? last.KeptLayer : new() { FirstTaskId = last.Id, NodeId = last.NodeId };
    }

    /// <summary>As under Compose, a restart stops the container first, whatever the order of updates is.</summary>
    internal override bool StopsFirst(StoreView view, Service service, SwarmTask task) =>
        ReplicaNames.IsOfProject(task) && task.Spec.ForceUpdate != service.Spec.Task.ForceUpdate && RunsTheSame(task, service.Spec);

    /// <summary>A node removes a container with its task, so the last started one stays until the next one has the files.</summary>
    internal override SwarmTask? KeepsTask(List<SwarmTask> slot) => ReplicaNames.IsOfProject(slot[^1])
        ? slot.FindLast(task => SlotIdentity.HasStarted(task) && task.Status.Container is { ContainerId.Length: > 0 })
        : null;

    private static Slot SlotOf(StoreView view, SwarmTask task) => Slot.Of(SlotKey.Of(task), view.TasksOfSlot(SlotKey.Of(task)));

    private static bool RunsTheSame(SwarmTask task, ServiceSpec spec) => ContainerPart(task.Spec).Equals(ContainerPart(spec.Task))
        && CanonicalTask.Of(task.Endpoint?.Spec).Equals(CanonicalTask.Of(spec.Endpoint));

    private static TaskSpec ContainerPart(TaskSpec spec)
    {
        var part = CanonicalTask.Of(spec);
        part.ForceUpdate = ForcedUpdates.RecreationsOf(spec);
        part.Placement = null;
        part.Container?.PullOptions = null;
        return part;
    }
}
