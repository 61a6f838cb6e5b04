using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The leader's one loop for volumes. It begins the moves of the policy <c>follow</c> (<see cref="MovePlanner"/>), takes moves through
/// their states (<see cref="MoveRules"/>), keeps the copies' stamps right (<see cref="CopyRules"/>) and fails over to standby copies
/// (<see cref="Failover"/>). Those decide; this only writes.
/// </summary>
internal sealed class VolumeReconciler : IReconciler
{
    private static readonly TimeSpan s_taskPeriod = TimeSpan.FromMilliseconds(500);

    // Changes of nodes and tasks take a move to its next step. These looks are for its timeouts.
    private static readonly TimeSpan s_movePeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_stopPeriod = TimeSpan.FromMilliseconds(20);

    private readonly WorkQueue<string> _tasks = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _moves = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _volumes = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _fencedNodes = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _drainedNodes = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _activeMoves = new(StringComparer.Ordinal);
    private readonly DownTimes _down = new();

    // When the volumes that lack a stamp are to be looked at, because a policy may have changed; and whether all others are too.
    private DateTimeOffset? _sweep;
    private bool _sweepsAll;

    // Any service can join or leave a group that has a lease.
    private bool _sweepsLeases;

    public DateTimeOffset? Due =>
        ((DateTimeOffset?[])[_tasks.Due, _moves.Due, _volumes.Due, _fencedNodes.Due, _drainedNodes.Due, _sweep]).Min();

    public bool Wants(in StoreEvent change) => change.Subject switch
    {
        SwarmTask task =>
            task.Status?.State is TaskState.Pending or TaskState.Assigned or > TaskState.Running && VolumeUse.MayHaveAny(task),
        Service service =>
            Array.Exists([service, change.Before as Service], one => one?.Spec?.Task?.Container is { Mounts.Count: > 0 })
                && !Equals((change.Before as Service)?.Spec, (change.After as Service)?.Spec),
        Node or Cluster => true,
        _ => false,
    };

    public void Reset(StoreView view, DateTimeOffset now)
    {
        Array.ForEach([_tasks, _moves, _volumes, _fencedNodes, _drainedNodes], queue => queue.Clear());
        _down.Clear();
        _activeMoves.Clear();
        view.Nodes.All.Where(OutageGrace.IsRunning).ToList().ForEach(node => _fencedNodes.Mark(node.Id, now));
        view.Nodes.All.Where(HasDrainWork).ToList().ForEach(node => _drainedNodes.Mark(node.Id, now));
        view.TasksOfNode("").Where(IsWaiting).ToList().ForEach(task => _tasks.Mark(task.Id, now));
        VolumeMoves.Active(view).ToList().ForEach(one => _moves.Mark(one.Move.Id, now));
        (_sweep, _sweepsAll) = (now, true);
    }

    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        foreach (var id in _activeMoves)
        {
            _moves.Mark(id, now);
        }

        _activeMoves.Clear();
        switch (change.Before, change.After)
        {
            case (_, SwarmTask task) when IsWaiting(task):
                _tasks.Mark(task.Id, now);
                break;
            case (_, SwarmTask task):
                VolumeUse.NamesOf(task).ForEach(name => _volumes.Mark(name, now));
                break;
            case (Node before, Node after):
                ObserveNode(before, after, now);
                break;
            case (null, Node { Volumes.Count: 0 }):
                // A sweep reads every node, and one that joins gives it nothing to find.
                break;
            case (not SwarmTask, _):
                MarkVolumes(VolumeCopy.In(change.Before).Concat(VolumeCopy.In(change.After)).Select(copy => copy.Volume), now);
                (_sweep, _sweepsAll) = (now, _sweepsAll || change.Before is Node);
                _sweepsLeases |= change.Subject is Service;
                break;
        }
    }

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        if (_sweep <= now)
        {
            var hasFailover = _sweepsLeases && view.Services.All.Any(service => StandbyPolicy.Of(service.Spec)?.Failover is not null);
            MarkVolumes(
                view.Nodes.All.SelectMany(node => node.Volumes).Where(volume => _sweepsAll || (volume.Stamp is null
                    ? volume.IsReleased || KeptVolumes.Protects(view, volume)
                    : hasFailover || volume.LeaseSeconds > 0)),
                now);
            (_sweep, _sweepsAll, _sweepsLeases) = (null, false, false);
        }

        var batch = new WriteBatch();
        CountDownTimes(batch, view, now);
        while (batch.Count < WriteBatch.Enough && _volumes.TryTake(now, out var name))
        {
            Add(batch, view, current => CopyWrite(current, name));
        }

        while (batch.Count < WriteBatch.Enough && _moves.TryTake(now, out var id))
        {
            if (VolumeMoves.Active(view).FirstOrDefault(one => one.Move.Id == id) is ({ }, { } move))
            {
                _activeMoves.Add(id);
                _moves.Mark(id, now + (AwaitsTasks(move, now) ? s_stopPeriod : s_movePeriod));
                Add(batch, view, current => MoveWrite(current, id, now));
            }
        }

        while (batch.Count < WriteBatch.Enough && _tasks.TryTake(now, out var id))
        {
            if (view.Tasks.Get(id) is { } task && IsWaiting(task))
            {
                _tasks.Mark(id, now + s_taskPeriod);
                Add(batch, view, current => TaskWrite(current, id, now));
            }
        }

        while (batch.Count < WriteBatch.Enough && _drainedNodes.TryTake(now, out var id))
        {
            Add(batch, view, current =>
                MoveRefusals.AreOutdated(current.Nodes.Get(id)) ? transaction => MoveRefusals.Forget(transaction, id) : null);

            // A task that is not running yet may be by the time the orchestrator looks.
            var tasks = view.TasksOfNode(id).Where(task => task.IsRunnable() && task.Slot > 0 && VolumeUse.Of(task).Count > 0).ToList();
            if (tasks.Count > 0 && IsDrained(view.Nodes.Get(id)))
            {
                _drainedNodes.Mark(id, now + s_taskPeriod);
                tasks.ForEach(task => Add(batch, view, current => DrainWrite(current, task.Id, now)));
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    /// <summary>Whether a move waits for tasks to stop, which no change of a node tells, and has not done so for long.</summary>
    private static bool AwaitsTasks(VolumeMove move, DateTimeOffset now) =>
        move.State == VolumeMove.Types.State.Stopping && now - move.PrecopiedAt?.ToDateTimeOffset() < TimeSpan.FromSeconds(5);

    private static bool IsDrained(Node? node) => node?.Spec?.Availability == NodeAvailability.Drain && Stamps.AreKeptBy(node);

    /// <summary>The volumes of a failback wait for each other's tasks, so a step of one can free the rest.</summary>
    private static bool IsFailingBack(Node before, Node after) => after.Volumes.Any(volume => volume.Failback is not null)
        && (!before.VolumeOrders.Equals(after.VolumeOrders) || before.Status?.State != after.Status?.State);

    private static bool HasDrainWork(Node node) => IsDrained(node) || MoveRefusals.AreOutdated(node);

    /// <summary>Begins the move for which the orchestrator leaves a task on its drained node.</summary>
    private static Action<StoreTransaction>? DrainWrite(StoreView view, string id, DateTimeOffset now) =>
        view.Tasks.Get(id) is { } task && Precopies.IsBeingDrained(view, task) && Precopies.ForDrain(view, task) is { } move
        && move.NotBefore <= now
            ? transaction => VolumeMoves.Begin(transaction, $"{id}-{view.Index}", move.Group, move.Target.Id)
            : null;

    private static bool IsWaiting(SwarmTask task) => task is { NodeId.Length: 0, Status.State: TaskState.Pending, IsGated: false }
        && task.DesiredState <= TaskState.Complete && VolumeUse.Of(task).Count > 0;

    /// <summary>The decision is made again inside the transaction, where no other write can come between.</summary>
    private static void Add(WriteBatch batch, StoreView view, Func<StoreView, Action<StoreTransaction>?> decide)
    {
        if (decide(view) is not null)
        {
            batch.Add(transaction =>
            {
                decide(transaction.View)?.Invoke(transaction);
                return true;
            });
        }
    }

    private static Action<StoreTransaction>? CopyWrite(StoreView view, string name) => new CopyRules(view, name).Next() switch
    {
        CopyStep.Order step => transaction => step.Copy.Order(transaction, step.Value),
        CopyStep.Succeed step => transaction => VolumeHandover.Succeed(transaction, step.Copy, step.Heir),
        CopyStep.Rejoin step => transaction => VolumeHandover.Rejoin(transaction, step.Copy, step.Twin),
        CopyStep.Lease step => transaction =>
            step.Copy.Change(transaction, volume => (volume.LeaseSeconds, volume.IsFenced) = (step.Seconds, false)),
        CopyStep.Recover step => transaction => VolumeLosses.Remove(transaction, [step.Loss]),
        CopyStep.Reassign step => transaction => VolumeMoves.Replace(transaction, step.Task),
        _ => null,
    };

    private static Action<StoreTransaction>? MoveWrite(StoreView view, string id, DateTimeOffset now) =>
        VolumeMoves.Active(view).FirstOrDefault(one => one.Move.Id == id) is not ({ } source, { } move) ? null
        : MoveRules.Next(view, source, move, now) switch
        {
            MoveStep.Enter step => transaction => Enter(transaction, id, step),
            MoveStep.Complete => transaction => VolumeMoves.Complete(transaction, source.Id, move),
            MoveStep.EndPrecopy => transaction => Precopies.End(transaction, id, move.PrecopyFailure),
            MoveStep.Fail step => transaction => VolumeMoves.Fail(transaction, id, step.Reason),
            _ => null,
        };

    private static void Enter(StoreTransaction transaction, string id, MoveStep.Enter step)
    {
        VolumeMoves.Change(transaction, id, (_, move) => (move.State, move.CopyId) = (step.State, step.CopyId));
        step.Orders.ForEach(one => one.Copy.Order(transaction, one.Order));
    }

    /// <summary>A fence also runs out while the node's tasks keep their slots, so that no task waits for the volumes yet.</summary>
    private void CountDownTimes(WriteBatch batch, StoreView view, DateTimeOffset now)
    {
        while (_fencedNodes.TryTake(now, out var id))
        {
            var node = view.Nodes.Get(id);
            if (OutageGrace.IsRunning(node) && VolumeCopy.In(node).FirstOrDefault(copy => copy.Volume.IsFenced) is { } fenced)
            {
                var down = _down.Seen(id, Failover.DownAt(view, fenced), now);
                _fencedNodes.Mark(id, now + s_taskPeriod);
                Add(batch, view, current =>
                    FailoverDecision.EndsGrace(current, id, down, now) ? transaction => OutageGrace.End(transaction, id) : null);
            }
        }
    }

    private Action<StoreTransaction>? TaskWrite(StoreView view, string id, DateTimeOffset now)
    {
        if (view.Tasks.Get(id) is not { } task || !IsWaiting(task) || VolumePlacement.Of(view, task) is not { } placement)
        {
            return null;
        }

        // A task may have written before its node went down. On record, its volume can be waited for or released.
        if (placement.Sibling is { AreVolumesRecorded: false } lost && view.Nodes.Get(lost.NodeId)?.Status?.State == NodeState.Down)
        {
            return transaction => VolumeRecorder.Record(transaction, lost);
        }

        if (DeadHosts.GoOn(view, task, placement, now) is { } goOn)
        {
            return goOn;
        }

        if (FailoverDecision.For(view, placement, now) is { Obstacle: FailoverObstacle.None, Failover: { } failover })
        {
            var down = failover.Lost.Min(copy => _down.Seen(copy.NodeId, Failover.DownAt(view, copy), now));
            return down >= failover.Delay(view) ? failover.Apply : null;
        }

        return VolumeRouter.PlanOf(view, task, placement) is FollowPlan.Move move && move.NotBefore <= now
            ? transaction => VolumeMoves.Begin(transaction, $"{id}-{view.Index}", move.Group, move.Target.Id)
            : null;
    }

    private void ObserveNode(Node before, Node after, DateTimeOffset now)
    {
        after.VolumeMoves.Where(move => move.Failure.Length == 0).ToList().ForEach(move => _moves.Mark(move.Id, now));
        if (HasDrainWork(after))
        {
            _drainedNodes.Mark(after.Id, now);
        }

        if (after.Status?.State != NodeState.Down)
        {
            _down.Forget(after.Id);
        }
        else
        {
            _fencedNodes.Mark(after.Id, now);
        }

        var hasNewLevel = FeatureLevel.Of(before) != FeatureLevel.Of(after);
        if (before.AreVolumesStale != after.AreVolumesStale || IsFailingBack(before, after))
        {
            (_sweep, _sweepsAll) = (now, true);
        }

        var names = Difference(before.VolumeOrders, after.VolumeOrders).Select(order => order.Volume)
            .Concat(Difference(before.VolumeMoves, after.VolumeMoves).SelectMany(move => move.Names)).ToHashSet();
        var isAll = hasNewLevel || before.Status?.State != after.Status?.State;
        var changed = Difference(before.Volumes, after.Volumes).ToList();

        // The last standby copy of a set makes the earlier copies of all its volumes surplus.
        var isSetChanged = changed.Exists(IsStandby);
        MarkVolumes(changed.Concat(after.Volumes.Where(one => isAll || names.Contains(one.Name) || (isSetChanged && IsStandby(one)))), now);

        static bool IsStandby(NodeVolume volume) => volume.Stamp?.State == VolumeStamp.Types.State.Standby;

        static IEnumerable<T> Difference<T>(IEnumerable<T> one, IEnumerable<T> other) => one.Except(other).Concat(other.Except(one));
    }

    // A volume that a node has merely reported needs nothing.
    private void MarkVolumes(IEnumerable<NodeVolume> volumes, DateTimeOffset now)
    {
        foreach (var volume in volumes.Where(
            one => one is not { Stamp: null, IsReleased: false, IsMoved: false, Users.Count: 0, LeftBy.Count: 0 }))
        {
            _volumes.Mark(volume.Name, now);
            _volumes.Mark(volume.Stamp?.Name ?? volume.Name, now);
        }
    }
}
