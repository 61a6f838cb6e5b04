using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Takes running tasks of a replicated service to other nodes, the new one first: those with a <see cref="TaskMove"/>, and those of drained nodes where the service allows it.
/// If the new one does not come up, a task on a drained node stops all the same, and any other stays.
/// A project's task that must stop first does so once the new one is ready, with its image and files. That also holds in an update.
/// </summary>
internal sealed class SlotMover(StoreView view, Service service, ServicePlan plan, DateTimeOffset now)
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    private readonly bool _isStartFirst = MoveLabels.IsStartFirst(service.Spec);
    private readonly bool _preparesFirst = service.PreparesBeforeDrain();

    /// <summary>The task of the slot that runs on until its successor does; null when none does.</summary>
    public SwarmTask? Leaving(Slot slot)
    {
        if (PreparedUpdate(slot) is var (outdated, _))
        {
            return outdated;
        }

        SwarmTask? drained = null;
        foreach (var task in slot.Tasks)
        {
            var mayLeave = (_isStartFirst || _preparesFirst || task.IsMoving())
                && task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };
            if (!mayLeave || view.Nodes.Get(task.NodeId) is not { Status: not null } node
                || (node.Status.State == NodeState.Down && !OutageGrace.Keeps(node, task)))
            {
                continue;
            }

            if (task.IsMoving() && (_isStartFirst || !node.IsDrained()))
            {
                return task;
            }

            // A host that shuts down cannot wait for a download.
            var waits = _isStartFirst || (_preparesFirst && node.Description?.IsShuttingDown != true);
            var leaves = waits && node.IsDrained() && RestartRules.ShouldRestart(task) && !SlotRestarter.IsDrainDelayed(view, task);
            drained ??= leaves ? task : null;
        }

        return drained;
    }

    /// <summary>Takes the next step for <see cref="Slot.Leaving"/>.</summary>
    public void Move(Slot slot)
    {
        if (slot.Leaving is not { } old)
        {
            return;
        }

        if (PreparedUpdate(slot) is var (_, prepared))
        {
            FollowUpdate(slot, old, prepared);
            return;
        }

        var mustGo = view.Nodes.Get(old.NodeId).IsDrained();
        var successor = SuccessorOf(slot, old);
        if (!mustGo && (IsDirty(old) || (successor is not null && IsDirty(successor))))
        {
            // An update replaces it anyway.
            Withdraw(old, successor, failure: null);
        }
        else if (successor is null)
        {
            Begin(slot, old, mustGo);
        }
        else if (successor.Status.State == TaskState.Running && !HasLostNode(successor))
        {
            Stop(old);
        }
        else if (mustGo && HasLostNode(successor))
        {
            // Nodes are often drained one after the other. The next look finds it another.
            Stop(successor);
        }
        else if (!_isStartFirst
            && successor is { DesiredState: TaskState.Ready, Status: not { State: < TaskState.Assigned, Err.Length: > 0 } })
        {
            AwaitPreparation(slot, old, successor, mustGo);
        }
        else if (Failure(old, successor) is not { } failure)
        {
            plan.LookAgain(Deadline(old));
            if (!old.IsMoving())
            {
                Mark(old);
            }
        }
        else if (mustGo)
        {
            // From here on it is any slot whose task waits or has failed.
            Stop(old);
        }
        else
        {
            Withdraw(old, successor, failure);
        }
    }

    /// <summary>The task that an update has put beside an old one, which has not been told to stop yet; null if there is none.</summary>
    private (SwarmTask Old, SwarmTask Prepared)? PreparedUpdate(Slot slot)
    {
        var prepared = slot.Tasks.FindLast(static task => task is { DesiredState: TaskState.Ready, Identity.IsPreparedEarly: true });
        if (prepared is null || view.Tasks.Get(prepared.Lineage.MovedFrom) is not { } old)
        {
            return null;
        }

        // The task of a drain is marked as moving.
        return old.IsRunnable() && old.NodeId == prepared.NodeId && !old.IsMoving() ? (old, prepared) : null;
    }

    private void FollowUpdate(Slot slot, SwarmTask old, SwarmTask prepared)
    {
        var isWanted = service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.UpdateUpdating
            && DirtyCheck.HasRevision(service, prepared);
        var isRefused = prepared.Status is { State: < TaskState.Assigned, Err.Length: > 0 };
        var deadline = prepared.CreatedAt() + MoveLabels.TimeoutOf(service.Spec);
        if (!isWanted || HasLostNode(old))
        {
            Discard(old, prepared);
        }
        else if (prepared.IsFinished() || isRefused)
        {
            UpdateUnprepared(slot, old, prepared);
        }
        else if (prepared.Status.State == TaskState.Ready || old.IsFinished() || deadline <= now)
        {
            plan.Change(prepared).Lineage.Turn = new UpdateTurns(service).Take();
            HandOver(old, prepared);
        }
        else
        {
            plan.LookAgain(deadline);
        }
    }

    /// <summary>Leaves the slot as it was before the update reached it.</summary>
    private void Discard(SwarmTask old, SwarmTask prepared)
    {
        // What becomes of a slot's newest task decides what comes next.
        (plan.Change(old).Lineage ??= new TaskLineage()).Generation = Slot.Generation(prepared) + 1;
        plan.SetDesired(prepared, TaskState.Remove);
        plan.Join(old, prepared);
        plan.LookAgain(now);
    }

    /// <summary>The old task may have been in the way. If not, the next task fails too, and the failure action applies.</summary>
    private void UpdateUnprepared(Slot slot, SwarmTask old, SwarmTask failed)
    {
        var task = TaskFactory.Create(view, service, slot, TaskState.Ready, now);
        task.Lineage.Turn = new UpdateTurns(service).Take();
        plan.SetDesired(failed, failed.IsFinished() ? TaskState.Shutdown : TaskState.Remove);
        Stop(old);
        plan.Create(task, old, failed);
    }

    /// <summary>Stops the old task. The <see cref="SlotRestarter"/> starts the prepared one when that has ended.</summary>
    private void HandOver(SwarmTask old, SwarmTask prepared)
    {
        plan.Change(prepared).Lineage.StartAfter = now.ToTimestamp();
        Stop(old);
        plan.Join(old, prepared);
    }

    /// <summary>The move's own task, or the one that an update has put beside the old one.</summary>
    private SwarmTask? SuccessorOf(Slot slot, SwarmTask old) =>
        slot.Live.LastOrDefault(task => task.Lineage?.MovedFrom == old.Id) ?? slot.Live.SkipWhile(task => task.Id != old.Id).Skip(1).LastOrDefault(task => !IsDirty(task));

    private void Begin(Slot slot, SwarmTask old, bool mustGo)
    {
        var task = NewSuccessor(slot, old, mustGo && !_isStartFirst ? TaskState.Ready : TaskState.Running);
        task.NodeId = mustGo ? string.Empty : old.Lineage.Move.NodeId;
        if (task.DesiredState == TaskState.Ready && HasKeptAddresses(old))
        {
            TaskFactory.PrepareEarly(service, task, old);
        }

        Mark(old);
        plan.Create(task, old);
        plan.LookAgain(now);
    }

    private void AwaitPreparation(Slot slot, SwarmTask old, SwarmTask successor, bool mustGo)
    {
        var retryAt = successor.StateTime() + s_retry;
        if (!mustGo)
        {
            Withdraw(old, successor, "the drain was undone");
        }
        else if (successor.IsFinished() && retryAt <= now)
        {
            // The next look tries again, and the old task runs on.
            Stop(successor);
        }
        else if (successor.Status.State != TaskState.Ready)
        {
            plan.LookAgain(successor.IsFinished() ? retryAt : now + s_retry);
        }
        else if (view.Features.Min(feature => feature.DelaysHandover(view, old, now)) is { } next)
        {
            plan.AwaitOthers(next);
        }
        else if (HasKeptAddresses(old) && !CanTakeAddresses(successor))
        {
            HandOverAddresses(slot, old, successor);
        }
        else
        {
            HandOver(old, successor);
        }
    }

    private bool HasKeptAddresses(SwarmTask task) =>
        IdentityRules.KeepsAddresses(service) && task.Networks.Any(one => IdentityRules.HasKeptAddresses(one.Network));

    private bool CanTakeAddresses(SwarmTask prepared) =>
        prepared.Identity is { AwaitsAddresses: true } && view.Features.Any(feature => feature.ConnectsAtStart(view, prepared.NodeId));

    /// <summary>A Docker Engine has given the prepared task other addresses, so it gives way to a new one on the same node.</summary>
    private void HandOverAddresses(Slot slot, SwarmTask old, SwarmTask prepared)
    {
        var task = NewSuccessor(slot, old, TaskState.Ready);
        task.Lineage.StartAfter = now.ToTimestamp();
        task.Identity.PreparedNodeId = prepared.NodeId;
        plan.SetDesired(prepared, TaskState.Remove);
        Stop(old);
        plan.Create(task, old, prepared);
    }

    private SwarmTask NewSuccessor(Slot slot, SwarmTask old, TaskState desired)
    {
        var task = TaskFactory.Create(view, service, slot, desired, now);
        task.Lineage.MovedFrom = old.Id;
        task.Lineage.Turn = new UpdateTurns(service).HandOn(old);
        RestartRules.Inherit(old, task);
        return task;
    }

    private void Mark(SwarmTask old)
    {
        var lineage = plan.Change(old).Lineage ??= new TaskLineage();
        lineage.Move = old.IsMoving() ? lineage.Move : new TaskMove { Since = now.ToTimestamp() };
    }

    private void Stop(SwarmTask task)
    {
        plan.SetDesired(task, TaskState.Shutdown);
        plan.LookAgain(now);
    }

    /// <summary>The old task stays. A successor that an update brought stays too.</summary>
    private void Withdraw(SwarmTask old, SwarmTask? successor, string? failure)
    {
        var lineage = plan.Change(old).Lineage;
        lineage.Move = failure is null ? null : new TaskMove(lineage.Move) { Failure = failure };
        if (successor?.Lineage?.MovedFrom == old.Id)
        {
            // What becomes of a slot's newest task decides what comes next.
            lineage.Generation = Slot.Generation(successor) + 1;
            plan.SetDesired(successor, TaskState.Shutdown);
            plan.Join(old, successor);
        }

        plan.LookAgain(now);
    }

    /// <summary>Why the successor is not worth waiting for; null while it is.</summary>
    private string? Failure(SwarmTask old, SwarmTask successor) => TaskStatusLimits.Cut(successor.Status.Err, 500) switch
    {
        var error when successor.IsFinished() => $"the new task {successor.Id} has ended: {(error.Length > 0 ? error : Wording.Of(successor.Status.State))}",
        _ when HasLostNode(successor) => $"{Wording.NodeName(view, successor.NodeId)} takes no tasks any more",
        { Length: > 0 } error when successor.Status.State < TaskState.Assigned => $"the new task cannot be placed: {error}",
        _ when Deadline(old) <= now => $"the new task was still {Wording.Of(successor.Status.State)} after {Wording.Span(MoveLabels.TimeoutOf(service.Spec))}",
        _ => null,
    };

    private DateTimeOffset Deadline(SwarmTask old) => (old.IsMoving() ? old.Lineage.Move.Since.ToDateTimeOffset() : now) + MoveLabels.TimeoutOf(service.Spec);

    private bool HasLostNode(SwarmTask task) => task.NodeId.Length > 0 && SlotRestarter.IsNodeLost(view.Nodes.Get(task.NodeId));

    private bool IsDirty(SwarmTask task) => plan.Revisions.IsDirty(service, task, view.Nodes.Get(task.NodeId));
}
