using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Keeps every service's tasks as its specification wants them: number, restarts, updates, nodes that come and go. Events only say which
/// service to look at again; what to do is decided by comparing wanted with stored.
/// </summary>
internal sealed class ServiceReconciler : IReconciler
{
    // A look at an update reads every slot that has or awaits a turn, so the reports of a wide update are gathered between looks.
    private const int WideLook = 100;
    private static readonly TimeSpan s_restPerSlot = TimeSpan.FromMicroseconds(200);
    private static readonly TimeSpan s_longestRest = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, DateTimeOffset> _restsUntil = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _queue = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _dirtyNodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _globals = new(StringComparer.Ordinal);
    private readonly HashSet<string> _updating = new(StringComparer.Ordinal);
    private readonly StackWaiters _awaiting = new();
    private readonly ServicePlanner _planner;

    /// <summary><paramref name="newId"/> makes the ids of tasks; a simulation gives its own, so that a run can be repeated.</summary>
    public ServiceReconciler(Func<string>? newId = null) => _planner = new(newId ?? Identifiers.New);

    /// <inheritdoc/>
    public DateTimeOffset? Due => _dirtyNodes.Count > 0 ? DateTimeOffset.MinValue : _queue.Due;

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (SwarmTask before, SwarmTask after) => MayBringWork(before, after) || before.DesiredState != after.DesiredState,
        (null, SwarmTask) or (SwarmTask, null) or (null, Node) or (Node, null) => true,
        (Node before, Node after) => !Equals(before.Spec, after.Spec) || !Equals(before.Status, after.Status)
            || !Equals(before.Description, after.Description) || before.Role != after.Role
            || OutageGrace.IsRunning(before) != OutageGrace.IsRunning(after)
            // A feature may keep tasks there until something else of the node has changed.
            || after.Spec?.Availability == NodeAvailability.Drain,
        (Service before, Service after) => !Equals(before.Spec, after.Spec) || !Equals(before.SpecVersion, after.SpecVersion)
            || !Equals(before.UpdateStatus, after.UpdateStatus) || !Equals(before.JobStatus, after.JobStatus) || before.IsGated != after.IsGated
            || !Equals(before.Runs, after.Runs),
        (Service, null) or (null, Service) => true,
        _ => false,
    };

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _queue.Clear();
        _dirtyNodes.Clear();
        _globals.Clear();
        _updating.Clear();
        _restsUntil.Clear();
        _awaiting.Clear();
        _planner.Clear();
        foreach (var service in view.Services.All)
        {
            ObserveService(service, isRemoved: false, now);
        }

        foreach (var id in view.RemovedServices())
        {
            _queue.Mark(id, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        switch (change.Subject)
        {
            case Service service:
                ObserveService(service, change.After is null, now);
                break;
            case Node node:
                _dirtyNodes.Add(node.Id);
                _awaiting.WakeAll(_queue, now);
                break;
            case SwarmTask { ServiceId.Length: > 0 } task:
                _planner.TaskChanged(task);
                _awaiting.Wake(task.ServiceAnnotations, _queue, now);
                if (change.Before is SwarmTask before && (change.After is null || MayBringWork(before, task)))
                {
                    ObserveTask(task, change.After is null, now);
                }

                break;
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        List<(string Id, DateTimeOffset At)> again = [];
        SpreadNodeChanges(view, now);
        while (batch.Count < WriteBatch.Enough && _queue.TryTake(now, out var id))
        {
            var plan = _planner.Plan(view, id, now);
            Write(batch, again, id, plan, now);
            if (plan.AwaitsOthers && view.Services.Get(id) is { } waiter)
            {
                _awaiting.Add(waiter);
            }

            _restsUntil.Remove(id);
            if (plan.SlotsRead >= WideLook && _updating.Contains(id))
            {
                _restsUntil[id] = now + TimeSpan.FromTicks(Math.Min(s_restPerSlot.Ticks * plan.SlotsRead, s_longestRest.Ticks));
            }
        }

        // Not before the batch is stored: the view knows nothing of it.
        again.ForEach(look => _queue.Mark(look.Id, look.At));
        return batch.Count > 0 ? batch : null;
    }

    private void Write(WriteBatch batch, List<(string Id, DateTimeOffset At)> again, string serviceId, ServicePlan plan, DateTimeOffset now)
    {
        plan.AddTo(batch, () => _queue.Mark(serviceId, now));
        if (plan.LookAgainAt is { } at)
        {
            // Never at once when nothing will have changed.
            again.Add((serviceId, at > now ? at : plan.IsEmpty ? now + TimeSpan.FromMilliseconds(10) : now));
        }
    }

    private void ObserveService(Service service, bool isRemoved, DateTimeOffset now)
    {
        _queue.Mark(service.Id, now);
        SetMember(
            _globals, service.Id, !isRemoved && service.Spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob);
        SetMember(_updating, service.Id, !isRemoved && service.UpdateStatus?.State
            is UpdateStatus.Types.UpdateState.UpdateUpdating or UpdateStatus.Types.UpdateState.UpdateRollbackStarted);
    }

    private void ObserveTask(SwarmTask task, bool isRemoved, DateTimeOffset now)
    {
        // A task that comes up concerns nothing but an update or a move.
        if (isRemoved || task.Status.State != TaskState.Running || _updating.Contains(task.ServiceId) || MayBeAwaited(task) || task.Lineage?.Move is not null)
        {
            _queue.Mark(task.ServiceId, _restsUntil.TryGetValue(task.ServiceId, out var until) && until > now ? until : now);
        }
    }

    private static bool MayBringWork(SwarmTask before, SwarmTask after) =>
        (before.Status.State != after.Status.State && after.Status.State >= TaskState.Running)
        || before.IsMoving() != after.IsMoving() || (MayBeAwaited(after) && before.Status.Err != after.Status.Err)
        || (after.Lineage is { MovedFrom.Length: > 0 } && HasGotReady(before, after));

    /// <summary>Whether a task has just been prepared, or has got its final addresses.</summary>
    private static bool HasGotReady(SwarmTask before, SwarmTask after) =>
        (before.Status.State < TaskState.Ready && after.Status.State == TaskState.Ready)
        || before.Identity?.AwaitsAddresses != after.Identity?.AwaitsAddresses;

    /// <summary>Another task may run until this one does, or finds no node.</summary>
    private static bool MayBeAwaited(SwarmTask task) => task.Lineage is { MovedFrom.Length: > 0 } or { Turn: not null };

    private static void SetMember(HashSet<string> set, string id, bool isMember)
    {
        if (isMember)
        {
            set.Add(id);
        }
        else
        {
            set.Remove(id);
        }
    }

    /// <summary>A change of a node concerns the services with tasks there, and of each global one the task there.</summary>
    private void SpreadNodeChanges(StoreView view, DateTimeOffset now)
    {
        foreach (var nodeId in _dirtyNodes)
        {
            _planner.NodeChanged(view, nodeId);
            foreach (var id in view.TasksOfNode(nodeId).Select(task => task.ServiceId).Where(id => id.Length > 0).Concat(_globals))
            {
                _queue.Mark(id, now);
            }
        }

        _dirtyNodes.Clear();
    }

    /// <summary>The planners see a held update as a paused one of the previous tasks. The copy is never stored.</summary>
    private static Service? AsServed(Service? service)
    {
        if (service?.IsOnHold() != true)
        {
            return service;
        }

        var served = service.Clone();
        (served.Spec.Task, served.Spec.Endpoint) = (served.PreviousSpec.Task, served.PreviousSpec.Endpoint);
        served.SpecVersion = served.PreviousSpecVersion;
        served.UpdateStatus.State = UpdateStatus.Types.UpdateState.UpdatePaused;
        return served;
    }

    public static void PlanService(StoreView view, string id, ServicePlan plan, DateTimeOffset now)
    {
        switch (AsServed(view.Services.Get(id)))
        {
            case null:
                foreach (var task in view.TasksOfService(id))
                {
                    plan.SetDesired(task, TaskState.Remove);
                }

                break;
            case { JobStatus: null } service when service.IsStopped():
                foreach (var task in view.TasksOfService(id))
                {
                    plan.Stop(task);
                }

                break;
            case { Spec.ModeCase: ServiceSpec.ModeOneofCase.Replicated, JobStatus: null } service:
                ReplicatedPlanner.Plan(view, service, plan, now);
                break;
            case { Spec.ModeCase: ServiceSpec.ModeOneofCase.Global, JobStatus: null } service:
                GlobalPlanner.Plan(view, service, plan, now);
                break;
            case var service:
                JobPlanner.Plan(view, service, plan, now);
                break;
        }
    }
}
