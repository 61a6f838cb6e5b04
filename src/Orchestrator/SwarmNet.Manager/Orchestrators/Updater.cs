using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Rolling update and rollback of one service (SwarmKit <c>orchestrator/update</c>): replaces out-of-date tasks slot by slot, watches the
/// new ones, pauses or rolls back when too many fail. Level-triggered: where the update stands is read off the stored tasks.
/// </summary>
internal sealed class Updater
{
    // Room can come from any node or any other service, so it is polled.
    private static readonly TimeSpan s_roomPoll = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_delayPoll = TimeSpan.FromMilliseconds(250);

    private readonly StoreView _view;
    private readonly Service _service;
    private readonly ServicePlan _plan;
    private readonly DateTimeOffset _now;
    private readonly UpdateTurns _turns;
    private readonly UpdateConfig _config;
    private readonly TimeSpan _delay;
    private UpdateRoom? _room;

    // Why a slot of this look finds no node; null if all do.
    private string? _unplaced;

    private Updater(StoreView view, Service service, ServicePlan plan, DateTimeOffset now)
    {
        (_view, _service, _plan, _now) = (view, service, plan, now);
        _turns = new UpdateTurns(service);
        var given = _turns.IsRollback ? view.Features.Select(feature => feature.ConfiguresRollback(service)) : [];
        _config = given.OfType<UpdateConfig>().FirstOrDefault() ?? _turns.Config;
        _delay = _config.Delay?.ToTimeSpan() ?? TimeSpan.Zero;
    }

    private bool IsStartFirst => _config.Order == UpdateConfig.Types.UpdateOrder.StartFirst;

    /// <summary>False when the plan is void: the update may be over, and that takes a look at the slots that were left out too.</summary>
    public static bool Plan(StoreView view, Service service, List<Slot> slots, ServicePlan plan, DateTimeOffset now)
    {
        if (service.IsGated)
        {
            new Updater(view, service, plan, now).ReplaceAtOnce(slots);
        }
        else if (service.UpdateStatus?.State is not (State.UpdatePaused or State.UpdateRollbackPaused))
        {
            return new Updater(view, service, plan, now).Plan(slots);
        }

        return true;
    }

    /// <summary>Before the first start nothing has to be kept running, and tasks of an old revision are not to start at all.</summary>
    private void ReplaceAtOnce(List<Slot> slots)
    {
        foreach (var slot in slots)
        {
            if (!slot.IsReplaced && slot.Live.FirstOrDefault(IsDirty) is { } old)
            {
                _plan.SetDesired(old, TaskState.Shutdown);
                _plan.Create(TaskFactory.Create(_view, _service, slot, TaskState.Running, _now), old);
            }
        }
    }

    private bool Plan(List<Slot> slots)
    {
        List<Slot> dirty = [];
        List<Slot> restarting = [];
        List<UpdateTurns.Turn> turns = [];
        var working = 0;
        var waiting = 0;
        foreach (var slot in slots)
        {
            var turn = _turns.Of(slot);
            if (turn is not null)
            {
                turns.Add(turn);
            }

            if (slot.IsReplaced || slot.Leaving is not null)
            {
                working++;
            }
            else if (turn is not null && IsWorking(slot, turn))
            {
                working++;
                waiting += _view.Features.Any(feature => feature.AwaitsLostNode(_view, turn.Task)) ? 1 : 0;
                FinishSlot(slot);
                _unplaced ??= WhyPending(slot, turn.Task);
            }
            else if (turn is null && IsDirty(slot))
            {
                dirty.Add(slot);
            }
            else if (turn is not null && slot.Live.Any(task => !IsDirty(task)) && IsDirty(slot))
            {
                restarting.Add(slot);
            }
        }

        if (!_turns.IsUnderWay)
        {
            if (dirty.Count > 0)
            {
                SetStatus(State.UpdateUpdating, "update in progress", isStart: true);
            }

            return true;
        }

        var failed = turns.FindAll(turn => turn.FailedTaskId.Length > 0);
        var isWatched = _config.FailureAction != UpdateConfig.Types.FailureAction.Continue;
        var concerned = turns.Count + dirty.Count + (_plan.Settled?.InUpdate ?? 0);
        if (isWatched && failed.Count > 0 && (float)failed.Count / concerned > _config.MaxFailureRatio)
        {
            // Where failures are tolerated, the first ones may have left the history of tasks.
            var failedId = (failed.Find(turn => _view.Tasks.Get(turn.FailedTaskId) is not null) ?? failed[0]).FailedTaskId;
            var failure = _view.Tasks.Get(failedId) is { } task ? TaskFailures.Of(task) : null;
            Stop($"due to failure or early termination of task {failedId}", failure);
            return true;
        }

        if (dirty.Count + restarting.Count + working == 0)
        {
            Complete(isWatched && !_view.Features.Any(feature => feature.SkipsMonitor(_view, _service)) ? turns : []);
            return _plan.Settled is not { InUpdate: > 0 };
        }

        // Slots whose new task failed are left to their restarts and must not keep the others waiting.
        restarting.ForEach(FinishSlot);
        var free = _config.Parallelism == 0 ? int.MaxValue : (int)Math.Min(_config.Parallelism, int.MaxValue) - (working - waiting);
        foreach (var slot in dirty.Take(Math.Max(free, 0)))
        {
            UpdateSlot(slot);
        }

        FollowPlacement();
        return true;
    }

    /// <summary>The scheduler's refusal of a new task, unless an old one that is stopping may still make room for it.</summary>
    private string? WhyPending(Slot slot, SwarmTask task)
    {
        if (task.Status is not { State: TaskState.Pending, Err: { Length: > 0 } error }
            || slot.Tasks.Exists(other => !other.IsRunnable() && other.Status.State == TaskState.Running))
        {
            return null;
        }

        if (error.StartsWith(UpdateRoom.NoNode, StringComparison.Ordinal))
        {
            return error;
        }

        // The task of a global service has its node already, and its error is only that node's refusal, unless a feature holds it.
        var isRefused = task.NodeId.Length > 0 && !_view.Features.Any(feature => feature.Route(_view, task) is { IsRequired: true });
        return isRefused ? $"{UpdateRoom.NoNode} ({error})" : null;
    }

    /// <summary>Notes in the status that the update waits for a node, or no longer does, and rolls back when the time is up.</summary>
    private void FollowPlacement()
    {
        var status = _service.UpdateStatus;
        if (_unplaced is null)
        {
            if (status.UnplacedSince is not null)
            {
                SetStatus(status.State, _turns.IsRollback ? "rollback in progress" : "update in progress");
            }

            return;
        }

        var since = status.UnplacedSince?.ToDateTimeOffset() ?? _now;
        var rollsBack = !_turns.IsRollback && _config.FailureAction == UpdateConfig.Types.FailureAction.Rollback;
        if (rollsBack && _now - since >= UpdateRoom.Timeout)
        {
            Stop($"after {Wording.Span(UpdateRoom.Timeout)} with {_unplaced}", failure: null);
            return;
        }

        var message = $"waiting for a node{(rollsBack ? $" for at most {Wording.Span(UpdateRoom.Timeout)}" : "")}: {_unplaced}";
        if (message != status.Message)
        {
            SetStatus(status.State, message).UpdateStatus.UnplacedSince = since.ToTimestamp();
        }

        _plan.LookAgain(_now + s_roomPoll);
    }

    /// <summary>Ends the update when the last task has been watched for long enough.</summary>
    private void Complete(List<UpdateTurns.Turn> watched)
    {
        var watch = _delay >= _turns.Monitor ? _delay + TimeSpan.FromSeconds(1) : _turns.Monitor;
        if (watched.Count > 0 && watched.Max(turn => turn.UpAt) + watch is var end && end > _now)
        {
            _plan.LookAgain(end);
        }
        else if (_turns.IsRollback)
        {
            SetStatus(State.UpdateRollbackCompleted, "rollback completed", isEnd: true);
        }
        else
        {
            SetStatus(State.UpdateCompleted, "update completed", isEnd: true);
        }
    }

    private void Stop(string because, TaskFailure? failure)
    {
        var rollsBack = _config.FailureAction == UpdateConfig.Types.FailureAction.Rollback;
        if (_turns.IsRollback)
        {
            SetStatus(State.UpdateRollbackPaused, $"{(rollsBack ? "rollback" : "update")} paused {because}", failure: failure);
        }
        else if (rollsBack
            && _view.Features.Select(feature => feature.ForbidsRollback(_service)).OfType<string>().FirstOrDefault() is { } ban)
        {
            SetStatus(State.UpdatePaused, $"update paused {because}, and not rolled back because {ban}", failure: failure);
        }
        else if (rollsBack && _service.PreviousSpec is { } previous && !HostAccessPolicy.Allows(_view, previous))
        {
            SetStatus(State.UpdatePaused, $"update paused {because}, and not rolled back because {HostAccessPolicy.Refusal}", failure: failure);
        }
        else if (rollsBack && _service.PreviousSpec is not null)
        {
            var service = SetStatus(State.UpdateRollbackStarted, $"update rolled back {because}", failure: failure);
            service.Spec = service.PreviousSpec;
            service.SpecVersion = service.PreviousSpecVersion;
            service.PreviousSpec = null;
            service.PreviousSpecVersion = null;
            ServiceHistory.RolledBack(service, _service.Spec, _now.ToTimestamp());
        }
        else
        {
            SetStatus(State.UpdatePaused, $"update paused {because}", failure: failure);
        }
    }

    private Service SetStatus(State state, string message, bool isStart = false, bool isEnd = false, TaskFailure? failure = null)
    {
        var service = _service.Clone();
        var status = service.UpdateStatus ??= new UpdateStatus();
        status.State = state;
        status.Message = message;
        status.UnplacedSince = null;
        if (isStart)
        {
            status.StartedAt = _now.ToTimestamp();
        }

        if (isEnd)
        {
            status.CompletedAt = _now.ToTimestamp();
        }

        ServiceHistory.Follow(service, failure, _now.ToTimestamp());
        _plan.Service = service;
        _plan.LookAgain(_now);
        return service;
    }

    /// <summary>Whether the slot holds one of the update's places: its new task is not up yet, or the delay after it runs.</summary>
    private bool IsWorking(Slot slot, UpdateTurns.Turn turn)
    {
        if (turn.IsOwn && (turn.Task.Status.State < TaskState.Running || slot.Live.Any(task => task.Id != turn.Task.Id && IsDirty(task))))
        {
            // One that failed before it ran is left to its restarts; the update does not wait for it.
            return !turn.Task.IsFinished();
        }

        var freeAt = turn.UpAt + _delay;
        if (freeAt <= _now)
        {
            return false;
        }

        _plan.LookAgain(freeAt);
        return true;
    }

    private bool IsDirty(Slot slot)
    {
        SwarmTask? live = null;
        foreach (var task in slot.Live)
        {
            if (task.IsMoving())
            {
                // It ended, or lost its node, beside its successor, and has been told to stop in this look.
                continue;
            }

            if (live is not null)
            {
                return true;
            }

            live = task;
        }

        return IsDirty(live ?? slot.Newest);
    }

    /// <summary>Takes the old tasks out of a slot whose new task is there: at once, or (start-first) when the new one runs.</summary>
    private void FinishSlot(Slot slot)
    {
        var live = slot.Live.ToList();
        var clean = live.FindAll(task => !IsDirty(task));
        if (clean.Count == 0 || (IsStartFirst && !clean.Exists(task => task.Status.State == TaskState.Running)))
        {
            return;
        }

        var kept = clean.Find(task => task.Status.State == TaskState.Running) ?? clean[0];
        foreach (var old in live.Where(task => task.Id != kept.Id))
        {
            _plan.SetDesired(old, TaskState.Shutdown);
        }
    }

    /// <summary>Begins a slot: keeps a task that is up to date already, or makes one.</summary>
    private void UpdateSlot(Slot slot)
    {
        var live = slot.Live.ToList();
        if (live.Exists(task => !IsDirty(task) && !task.IsFinished()))
        {
            FinishSlot(slot);
            return;
        }

        var startsFirst = IsStartFirst && !live.Exists(old => _view.Features.Any(feature => feature.StopsFirst(_view, _service, old)));
        if (!startsFirst && (_room ??= new UpdateRoom(_view, _service, _now)).Reserve(slot) is { } refusal)
        {
            _unplaced ??= refusal;
            return;
        }

        if (!startsFirst && live.Exists(old => _view.Features.Any(feature => feature.DelaysUpdate(_view, _service, old))))
        {
            _plan.LookAgain(_now + s_delayPoll);
            return;
        }

        _plan.LookAgain(_now);
        var task = TaskFactory.Create(_view, _service, slot, TaskState.Ready, _now);
        if (!startsFirst && !_turns.IsRollback && live is [var running]
            && _view.Features.Any(feature => feature.PreparesUpdate(_view, _service, running, task)))
        {
            // The SlotMover goes on from here, and gives the task its turn when it stops the old one.
            TaskFactory.PrepareEarly(_service, task, running);
            task.NodeId = running.NodeId;
            _plan.Create(task);
            return;
        }

        var replaced = startsFirst ? [] : live;
        replaced.ForEach(old => _plan.SetDesired(old, TaskState.Shutdown));
        task.Lineage.Turn = _turns.Take();
        _plan.Create(task, [.. replaced.Take(1)]);
    }

    private bool IsDirty(SwarmTask task) => _plan.Revisions.IsDirty(_service, task, _view.Nodes.Get(task.NodeId));
}
