using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Deletes tasks that are of no more use: beyond the history limit of their slot, wanted removed and stopped, or left by a service that is
/// gone (SwarmKit <c>orchestrator/taskreaper</c>).
/// </summary>
internal sealed class TaskReaper : IReconciler
{
    private const int ManyDirty = 1000;
    private const long DefaultHistory = 5;

    // From the first change on, and not from the last: a swarm may never be quiet.
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<SlotKey> _dirtySlots = [];
    private readonly HashSet<string> _candidates = new(StringComparer.Ordinal);
    private DateTimeOffset _firstEvent;
    private bool _isAwaited;

    /// <inheritdoc/>
    public DateTimeOffset? Due => (_dirtySlots.Count + _candidates.Count) switch
    {
        0 => (DateTimeOffset?)null,
        > ManyDirty => DateTimeOffset.MinValue,
        _ => _isAwaited ? _firstEvent : _firstEvent + Delay,
    };

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (null, SwarmTask) => true,
        (SwarmTask before, SwarmTask after) =>
            before.DesiredState != after.DesiredState || (after.IsFinished() && !before.IsFinished()),
        (Service, null) => true,
        _ => false,
    };

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _dirtySlots.Clear();
        _candidates.Clear();
        foreach (var task in view.Tasks.All)
        {
            Mark(task, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (change.Subject is SwarmTask task)
        {
            Mark(task, now);
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        HashSet<string> doomed = new(StringComparer.Ordinal);
        foreach (var id in _candidates)
        {
            if (view.Tasks.Get(id) is { } task && IsUseless(view, task))
            {
                doomed.Add(id);
            }
        }

        foreach (var slot in _dirtySlots)
        {
            doomed.UnionWith(BeyondHistory(view, slot).Where(task => !MayStillUseAddress(view, task, now)).Select(task => task.Id));
        }

        _candidates.Clear();
        _dirtySlots.Clear();
        _isAwaited = false;
        foreach (var id in doomed)
        {
            batch.Add(transaction => Remove(transaction, id), () => _candidates.Add(id));
        }

        return batch.Count > 0 ? batch : null;
    }

    private void Mark(SwarmTask task, DateTimeOffset now)
    {
        _firstEvent = _candidates.Count == 0 ? now : _firstEvent;
        _candidates.Add(task.Id);
        _isAwaited |= IsAwaitedByDown(task);
        if (task.JobIteration is null && task.ServiceId.Length > 0)
        {
            _dirtySlots.Add(SlotKey.Of(task));
        }
    }

    /// <summary><c>down</c> removes a project's networks only when its tasks are gone.</summary>
    private static bool IsAwaitedByDown(SwarmTask task) =>
        task.DesiredState == TaskState.Remove && task.IsFinished() && ServiceStates.ProjectOf(task.ServiceAnnotations) is not null;

    private static bool MayGo(SwarmTask task) =>
        task.IsFinished() || (task.Status.State < TaskState.Assigned && task.DesiredState > TaskState.Complete);

    /// <summary>A task that was only declared ended must stay, or its successor would take its address too early.</summary>
    private static bool MayStillUseAddress(StoreView view, SwarmTask task, DateTimeOffset now) =>
        view.Services.Get(task.ServiceId) is { } service && IdentityRules.KeepsAddresses(service)
        && HolderFates.Of(view, task, now) != HolderFate.Ended;

    private static bool IsUseless(StoreView view, SwarmTask task)
    {
        if (task.DesiredState == TaskState.Remove)
        {
            return task.Status.State is < TaskState.Assigned or >= TaskState.Complete;
        }

        // Without a service: attachments of containers, whose addresses are free only when they are gone. Their node may have reached nobody to say so.
        return task.IsFinished() && view.Services.Get(task.ServiceId) is null;
    }

    /// <summary>
    /// The oldest finished tasks of the slot, as many as there are too many. The newest stays: what became of it decides what comes next, and the planners
    /// may not have seen it yet.
    /// </summary>
    private static IEnumerable<SwarmTask> BeyondHistory(StoreView view, SlotKey key)
    {
        var tasks = view.TasksOfSlot(key);
        var limit = view.Cluster?.Spec?.Orchestration?.TaskHistoryRetentionLimit ?? DefaultHistory;
        if (limit < 0 || tasks.Count <= Math.Max(limit, 1))
        {
            return [];
        }

        var slot = Slot.Of(key, tasks).Tasks;
        var kept = view.Features.Select(feature => feature.KeepsTask(slot)).OfType<SwarmTask>().ToList();
        return slot.SkipLast(1).Where(task => MayGo(task) && !kept.Exists(one => one.Id == task.Id))
            .Take(tasks.Count - (int)Math.Min(limit, int.MaxValue));
    }

    private static bool Remove(StoreTransaction transaction, string id)
    {
        if (transaction.View.Tasks.Get(id) is { } current)
        {
            transaction.Remove(current);
        }

        return true;
    }
}
