using SwarmNet.Manager.History;
using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.RebalanceStatus.Types.State;
using UpdateState = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Rebalancing;

/// <summary>One look at a service that is being rebalanced: follows the move under way, and finds the next when that has ended well.</summary>
/// <param name="view">The store.</param>
/// <param name="service">The service.</param>
/// <param name="status">A copy of its status, which is changed.</param>
/// <param name="now">The time.</param>
internal sealed class RebalanceStep(StoreView view, Service service, RebalanceStatus status, DateTimeOffset now)
{
    private bool EvensNodes => status.EvensNodes && RebalanceRules.ObstacleToEvening(view, service, status.IsNamed) is null;

    /// <summary>The move to begin now, if any.</summary>
    public PlannedMove? Take(MovePlanner planner)
    {
        if (status.TaskId.Length > 0 && !Follow())
        {
            return null;
        }

        if (RebalanceRules.Obstacle(view, service, status.IsNamed) is { } obstacle)
        {
            End(State.Completed, $"not moved: {obstacle}");
        }
        else if (service.UpdateStatus?.State is UpdateState.UpdatePaused or UpdateState.UpdateRollbackPaused)
        {
            End(State.Stopped, "its update is paused");
        }
        else if (Awaited(view, service) is { } awaited)
        {
            status.Message = $"waiting for {awaited}";
        }
        else if (EvensNodes && MovingService() is { } other)
        {
            status.Message = $"waiting for the move of {other.Spec.Annotations.Name}";
        }
        else if (planner.Next(service, status.IsAutomatic, EvensNodes) is not { } move)
        {
            End(State.Completed, status.Moved == 0 ? "nothing to move" : $"{Wording.Count((long)status.Moved, "task")} moved");
        }
        else if (view.Tasks.Get(move.TaskId) is { Status.State: TaskState.Running } task)
        {
            (status.TaskId, status.Slot, status.Message) = (task.Id, task.Slot, $"moving {move.Name} from {move.From} to {move.To}");
            return move;
        }
        else
        {
            status.Message = $"waiting for {move.Name} to run";
        }

        return null;
    }

    /// <summary>What changes the places of its tasks just now; null when nothing does.</summary>
    public static string? Awaited(StoreView view, Service service)
    {
        var live = view.TasksOfService(service.Id).Where(task => task.IsRunnable());
        return new UpdateTurns(service).IsUnderWay || live.Any(task => DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId))) ? "its update"
            : live.Any(task => task.IsMoving() || (task.Status.State < TaskState.Assigned ? task.Status.Err.Length == 0 : SlotRestarter.IsNodeLost(view.Nodes.Get(task.NodeId)))) ? "its tasks to be placed"
            : null;
    }

    /// <summary>True when the move is over and the next may begin: the old task has stopped, and the new one has run for the monitor time of updates.</summary>
    private bool Follow()
    {
        var key = new SlotKey(service.Id, status.Slot, string.Empty);
        var slot = Slot.Of(key, view.TasksOfSlot(key));
        var old = view.Tasks.Get(status.TaskId);
        if (Failure(slot, old) is { } failure)
        {
            End(State.Stopped, $"{service.Spec.Annotations.Name}.{status.Slot} {failure}");
            return false;
        }

        if (old is not null && old.IsMoving() && !old.IsFinished() && view.Nodes.Get(old.NodeId) is { Status.State: not NodeState.Down })
        {
            return false;
        }

        if (Volumes.VolumeMoves.Active(view).Any(one => one.Move.Id == status.TaskId && Volumes.Precopies.IsRunning(one.Move)))
        {
            return false;
        }

        // There is none when an update, a drain or a scale-down came between.
        if (slot.Live.LastOrDefault(task => task.Lineage?.MovedFrom == status.TaskId) is { } successor)
        {
            if (successor.Lineage.RunningSince is not { } since)
            {
                if (RebalanceRules.Follows(view, service))
                {
                    return false;
                }

                // The old one has ended by itself, and the slot is like any that is restarted.
                status.TaskId = string.Empty;
                return true;
            }

            if (now < since.ToDateTimeOffset() + new UpdateTurns(service).Monitor)
            {
                return false;
            }

            status.Moved++;
        }

        status.TaskId = string.Empty;
        return true;
    }

    /// <summary>A task that moves counts on two nodes or on none, so the nodes are compared only while none does.</summary>
    private Service? MovingService() => view.Services.All
        .FirstOrDefault(other => other.Id != service.Id && other.Rebalance is { State: State.Running, TaskId.Length: > 0 });

    private string? Failure(Slot slot, SwarmTask? old)
    {
        if (Volumes.VolumeMoves.All(view).FirstOrDefault(one => one.Move.Id == status.TaskId) is ({ } source, { Failure.Length: > 0 } move))
        {
            return $"stays on {Wording.Name(source)}: {move.Failure}";
        }

        if (old is not null && old.IsRunnable())
        {
            return old.Lineage?.Move is { Failure: { Length: > 0 } reason } ? $"stays on {Wording.NodeName(view, old.NodeId)}: {reason}" : null;
        }

        var failure = slot.Tasks is not [.., { DesiredState: < TaskState.Remove } newest] || newest.Id == status.TaskId ? null
            : newest.HasEndedByItself() ? TaskFailures.Of(newest) : newest.Lineage?.LastFailure;
        return failure is null || failure.TaskId == status.TaskId ? null
            : $"has ended on {Wording.NodeName(view, failure.NodeId)} after its move: {(failure.Err.Length > 0 ? failure.Err : Wording.Of(failure.State))}";
    }

    private void End(State state, string message) => (status.State, status.Message, status.TaskId) = (state, Wording.Plain(message), string.Empty);
}
