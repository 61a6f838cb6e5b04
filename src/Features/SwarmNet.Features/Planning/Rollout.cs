using SwarmNet.Manager.Orchestrators;
using TaskFactory = SwarmNet.Manager.Orchestrators.TaskFactory;

namespace SwarmNet.Features.Planning;

/// <summary>
/// The tasks of one changed service in a <see cref="SwarmDraft"/>. The orchestrator scales it; then out-of-date slots are replaced in the order and the numbers
/// of <see cref="Updater"/>, without its waiting, and without its look at all slots for each one.
/// </summary>
internal sealed class Rollout(SwarmDraft draft, string serviceId)
{
    /// <summary>Tasks that one draft makes at most. Each has a copy of its specification, and counts once more for every <see cref="BytesPerTask"/> of it.</summary>
    public const long Budget = 10_000;

    private const int BytesPerTask = 4096;

    private readonly Queue<Slot> _outdated = [];
    private readonly List<(Slot Slot, string TaskId)> _underWay = [];
    private TaskForecast _forecast = new();

    public string ServiceId => serviceId;

    private Service? Service => draft.View.Services.Get(serviceId);

    /// <summary>Adds and stops tasks, and finds those to replace. How much of <paramref name="budget"/> that takes.</summary>
    public async Task<long> ScaleAsync(long budget, CancellationToken cancellationToken)
    {
        var service = Service;
        var before = Slots().FindAll(slot => slot.Tasks.Exists(IsWanted));
        var weight = 1 + ((service?.Spec.CalculateSize() ?? 0) / BytesPerTask);
        var job = service is { Runs: null } && !service.IsIdle() ? service.Spec.ReplicatedJob : null;
        var added = service is null || service.IsIdle() ? 0 : Added(service, (ulong)before.Count);
        var fits = added <= (ulong)(budget / weight);
        if (fits)
        {
            var count = draft.View.Tasks.Count;
            var plan = new ServicePlan(draft.View, serviceId, draft.NewId);
            ServiceReconciler.PlanService(draft.View, serviceId, plan, draft.Now);
            await WriteAsync(plan, cancellationToken);
            await draft.StopAsync(draft.View.TasksOfService(serviceId).Where(task => task.DesiredState > TaskState.Complete), cancellationToken);
            await draft.SettleAsync(cancellationToken);
            added = (ulong)(draft.View.Tasks.Count - count);
        }

        var outdated = service is { JobStatus: null } && !service.IsIdle() ? Outdated(service) : [];
        _forecast = new TaskForecast
        {
            Start = job?.TotalCompletions ?? added,
            Stop = [.. before.Where(slot => !slot.Tasks.Exists(task => IsWanted(draft.View.Tasks.Get(task.Id)!))).Select(Name)],
            Replace = [.. outdated.Select(Name)],
            IsMisplaced = outdated.Exists(slot => draft.View.Nodes.Get(slot.Newest.NodeId) is not { } node || !DirtyCheck.IsPlacementKept(service!.Spec.Task, node)),
        };
        if (fits && ((long)added + outdated.Count) * weight <= budget)
        {
            outdated.ForEach(_outdated.Enqueue);
        }
        else
        {
            _forecast = _forecast with { Warnings = [$"whether its tasks find nodes was not tried: a plan places at most {Budget} tasks, and fewer large ones"] };
        }

        return fits ? Math.Min(budget, ((long)added + _outdated.Count) * weight) : 0;
    }

    /// <summary>Finishes the slots whose new task has a node, and begins as many as may follow. False when there was nothing to do.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        if (_outdated.Count + _underWay.Count == 0)
        {
            return false;
        }

        var service = Service!;
        var config = new UpdateTurns(service).Config;
        var isStartFirst = config.Order == UpdateConfig.Types.UpdateOrder.StartFirst;
        var placed = _underWay.Where(turn => !IsWaiting(draft.View.Tasks.Get(turn.TaskId)!)).Select(turn => turn.Slot).ToHashSet();
        _underWay.RemoveAll(turn => placed.Contains(turn.Slot));
        List<Slot> begun = [];
        var plan = new ServicePlan(draft.View, serviceId, draft.NewId);
        while ((config.Parallelism == 0 || (ulong)_underWay.Count < config.Parallelism) && _outdated.TryDequeue(out var slot))
        {
            var task = TaskFactory.Create(draft.View, service, slot, TaskState.Running, draft.Now);
            plan.Create(task);
            _underWay.Add((slot, task.Id));
            begun.Add(slot);
        }

        await draft.StopAsync((isStartFirst ? placed.AsEnumerable() : begun).SelectMany(slot => slot.Live), cancellationToken);
        await WriteAsync(plan, cancellationToken);
        await draft.SettleAsync(cancellationToken);
        return placed.Count + begun.Count > 0;
    }

    public TaskForecast Result()
    {
        var waiting = draft.View.TasksOfService(serviceId).Where(IsWaiting).ToList();
        var reasons = waiting.Select(task => task.Status.Err.Length > 0 ? task.Status.Err : "waiting for the addresses of its networks").Distinct();
        return _forecast with
        {
            Unplaced = waiting.Count,
            Reason = draft.WithoutDraftIds(string.Join("; ", reasons.Order(StringComparer.Ordinal))),
            Warnings = _outdated.Count == 0 ? _forecast.Warnings
                : [$"the update stalls at {Name(_underWay[0].Slot)}, which finds no node, with {_outdated.Count} more to replace"],
        };
    }

    private static bool IsWanted(SwarmTask task) => task.DesiredState <= TaskState.Complete && !task.IsFinished();

    private static bool IsWaiting(SwarmTask task) => IsWanted(task) && task.Status.State < TaskState.Assigned;

    private static string Name(Slot slot) => $"{slot.Newest.ServiceAnnotations?.Name}.{(slot.NodeId.Length > 0 ? slot.NodeId : slot.Number)}";

    /// <summary>About how many tasks the orchestrator would make at once: known before it is let loose on any number that a client names.</summary>
    private ulong Added(Service service, ulong present)
    {
        var constraints = GlobalPlanner.Constraints(service);
        var wanted = service.JobShape() is { } job ? Math.Min(job.MaxConcurrent, job.TotalCompletions)
            : service.Spec.Replicated?.Replicas ?? (ulong)draft.View.Nodes.All.Count(node => GlobalPlanner.IsEligible(constraints, node));
        return service.JobStatus is null ? wanted - Math.Min(wanted, present) : wanted;
    }

    private List<Slot> Slots() =>
    [
        .. draft.View.TasksOfService(serviceId).GroupBy(SlotKey.Of).Select(group => Slot.Of(group.Key, group))
            .OrderBy(slot => slot.Number).ThenBy(slot => slot.NodeId, StringComparer.Ordinal),
    ];

    // A slot whose task ended for good is updated too; a global service's on a paused node is not.
    private List<Slot> Outdated(Service service)
    {
        var (nodes, constraints) = (draft.View.Nodes, GlobalPlanner.Constraints(service));
        return Slots().FindAll(slot => slot.Newest.DesiredState < TaskState.Remove
            && (service.Spec.Global is null || (nodes.Get(slot.NodeId) is { Spec.Availability: NodeAvailability.Active } node && GlobalPlanner.IsEligible(constraints, node)))
            && slot.Live.DefaultIfEmpty(slot.Newest).All(task => DirtyCheck.IsDirty(service, task, nodes.Get(task.NodeId))));
    }

    private Task WriteAsync(ServicePlan plan, CancellationToken cancellationToken)
    {
        var batch = new WriteBatch();
        plan.AddTo(batch, static () => { });
        return draft.WriteAsync(batch, cancellationToken);
    }
}
