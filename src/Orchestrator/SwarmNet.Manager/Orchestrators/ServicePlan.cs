using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// What one look at one service came to: tasks to create and to change, the service object when its update moved on, and when to look again. The planner
/// asks for all that is missing; the writes check that what they were planned for is still so.
/// </summary>
internal sealed class ServicePlan(StoreView view, string serviceId, Func<string> newId)
{
    private readonly List<(SwarmTask Task, SwarmTask[] Replaced)> _created = [];
    private readonly List<SwarmTask[]> _joined = [];
    private readonly Dictionary<string, SwarmTask> _changed = new(StringComparer.Ordinal);
    private readonly ulong _serviceVersion = Version(view, serviceId);

    /// <summary>The tasks that it creates or changes.</summary>
    public IEnumerable<SwarmTask> Tasks => _created.Select(created => created.Task).Concat(_changed.Values);

    public bool IsEmpty => _created.Count + _joined.Count + _changed.Count == 0 && Service is null;

    /// <summary>The changed service object; null when it stays.</summary>
    public Service? Service { get; set; }

    /// <summary>What the planners have compared in this look.</summary>
    public Revisions Revisions { get; } = new();

    /// <summary>The slots that need no look; null when nobody keeps them, and all are looked at.</summary>
    public SettledSlots? Settled { get; init; }

    /// <summary>How many slots a look has read that left the settled ones out; 0 after a look at all.</summary>
    public int SlotsRead { get; init; }

    public bool AwaitsOthers { get; private set; }

    /// <summary>When time alone will bring more to do.</summary>
    public DateTimeOffset? LookAgainAt { get; private set; }

    /// <summary>
    /// Adds a new task, which gets its id here. The end of the task that it replaces is stored with it or not at all: a slot must neither stay empty nor have both.
    /// </summary>
    public void Create(SwarmTask task, params SwarmTask[] replaced)
    {
        task.Id = newId();
        _created.Add((task, replaced));
    }

    /// <summary>
    /// Raises the desired state, which never goes down. A task that no node has heard of is done at once: nobody else would report it.
    /// </summary>
    public void SetDesired(SwarmTask task, TaskState desired)
    {
        if (task.DesiredState >= desired)
        {
            return;
        }

        var clone = Change(task);
        clone.DesiredState = desired;
        if (desired >= TaskState.Shutdown && clone.Status.State < TaskState.Assigned)
        {
            clone.Status.State = TaskState.Shutdown;
            clone.Status.Message = "shutdown";
            clone.Status.Err = string.Empty;
        }
    }

    /// <summary>Ends a task of a stopped service. It stays as history, with its log, but does not keep its slot from starting again.</summary>
    public void Stop(SwarmTask task)
    {
        if (task.DesiredState < TaskState.Shutdown || (task.DesiredState == TaskState.Shutdown && !RestartRules.ShouldRestart(task)))
        {
            SetDesired(task, TaskState.Shutdown);
            (Change(task).Lineage ??= new TaskLineage()).WasStopped = true;
        }
    }

    /// <summary>The copy of a task that will be stored; <see cref="SharedParts.Copy(SwarmTask)"/> says what may be changed.</summary>
    public SwarmTask Change(SwarmTask task) =>
        _changed.TryGetValue(task.Id, out var clone) ? clone : _changed[task.Id] = SharedParts.Copy(task);

    /// <summary>The changes of these tasks are stored together or not at all.</summary>
    public void Join(params SwarmTask[] tasks) => _joined.Add(tasks);

    /// <summary>Looks again when a task of the service's stack or a node changes, and at the latest at this time.</summary>
    public void AwaitOthers(DateTimeOffset latest)
    {
        AwaitsOthers = true;
        LookAgain(latest);
    }

    public void LookAgain(DateTimeOffset at)
    {
        if (LookAgainAt is null || at < LookAgainAt)
        {
            LookAgainAt = at;
        }
    }

    /// <summary>Adds the writes: replacements, then other changes, the service last, because all others ask for the one they were planned for.</summary>
    public void AddTo(WriteBatch batch, Action lookAgain)
    {
        foreach (var (task, replaced) in _created)
        {
            var old = replaced.Length == 0 ? [] : Take(replaced);
            batch.Add(transaction => Write(transaction, task, old), lookAgain);
        }

        foreach (var changes in _joined.Select(Take))
        {
            batch.Add(transaction => Write(transaction, null, changes), lookAgain);
        }

        foreach (var task in _changed.Values)
        {
            batch.Add(transaction => Write(transaction, null, [task]), lookAgain);
        }

        if (Service is { } service)
        {
            batch.Add(
                transaction =>
                {
                    // A rollback may have been planned just before the policy was turned off.
                    var isCurrent = IsServiceCurrent(transaction.View)
                        && (HostAccessPolicy.Allows(transaction.View, service.Spec) || service.Spec.Equals(transaction.View.Services.Get(serviceId)!.Spec));
                    if (isCurrent)
                    {
                        transaction.Update(service.Clone());
                    }

                    return isCurrent;
                },
                lookAgain);
        }
    }

    private SwarmTask[] Take(SwarmTask[] tasks) => [.. tasks.Select(task => _changed.Remove(task.Id, out var change) ? change : null).OfType<SwarmTask>()];

    private bool Write(StoreTransaction transaction, SwarmTask? created, SwarmTask[] changes)
    {
        var isCurrent = IsServiceCurrent(transaction.View);
        foreach (var changed in changes)
        {
            isCurrent &= transaction.View.Tasks.Get(changed.Id)?.Meta.Version.Index == changed.Meta.Version.Index;
        }

        if (!isCurrent)
        {
            return false;
        }

        // A change may be asked for twice, and its version is overwritten the first time.
        foreach (var changed in changes)
        {
            transaction.Update(SharedParts.Copy(changed));
        }

        if (created is not null)
        {
            transaction.Create(created);
        }

        return true;
    }

    private bool IsServiceCurrent(StoreView now) => Version(now, serviceId) == _serviceVersion;

    private static ulong Version(StoreView view, string serviceId) => view.Services.Get(serviceId)?.Meta.Version.Index ?? 0;
}
