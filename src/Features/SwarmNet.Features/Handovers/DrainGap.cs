using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Handovers;

/// <summary>
/// The one time without an answer that a project's tasks on drained nodes share. It begins when all of them are ready to stop.
/// Dependants then stop first, and start last. It follows from the store alone, so it holds across elections. Pure.
/// </summary>
internal sealed class DrainGap
{
    // Every service of a project asks for the same gap, and finding it reads all their tasks.
    private static readonly ConditionalWeakTable<StoreView, ConcurrentDictionary<string, DrainGap>> s_known = [];

    private readonly StoreView _view;
    private readonly DateTimeOffset _now;
    private readonly ILookup<Readiness, SwarmTask> _tasks;

    // The tasks that do not run yet, and whose predecessors a drain has told to stop.
    private readonly List<SwarmTask> _successors;

    private DrainGap(StoreView view, string project, DateTimeOffset now)
    {
        _view = view;
        _now = now;
        var tasks = view.TasksOfStack(project).Where(task => task.IsRunnable() && ProjectOf(task) is not null).ToList();
        _tasks = tasks.ToLookup(task => DrainReadiness.Of(view, task, now));
        _successors = tasks.FindAll(task => IsSuccessor(view, task));
    }

    // A task that reports an error may not start for a long time.
    private IEnumerable<SwarmTask> Coming => _successors.Where(task => task.Status.Err.Length == 0);

    private bool HasBegun => Coming.Any() || !_tasks.Contains(Readiness.Preparing);

    private HashSet<string> NeededServices => field ??=
    [
        .. (HasBegun ? _tasks[Readiness.Ready] : []).Concat(_successors.Where(AwaitsStop)).Where(other => !DrainReadiness.HasVolumes(other))
            .SelectMany(other => DrainReadiness.DependenciesOf(_view, other)).Select(one => one.Service.Id),
    ];

    /// <summary>Null unless the task is a project's, and runs on a drained node.</summary>
    public static DrainGap? OfDrained(StoreView view, SwarmTask task, DateTimeOffset now) =>
        Precopies.IsServing(task) && DrainReadiness.IsOnDrainedNode(view, task) && ProjectOf(task) is { } project
            ? Of(view, project, now)
            : null;

    /// <summary>Null unless the task is a project's, and has dependencies. Whatever it replaces, they may be moving.</summary>
    public static DrainGap? OfDependant(StoreView view, SwarmTask task, DateTimeOffset now) =>
        ProjectOf(task) is { } project && DrainReadiness.DependenciesOf(view, task).Any() ? Of(view, project, now) : null;

    /// <summary>A task that is not ready to stop yet, and for which this one runs on; null if there is none.</summary>
    public SwarmTask? AwaitedPreparation(SwarmTask task)
    {
        if (HasBegun || _view.Services.Get(task.ServiceId) is not { } service)
        {
            return null;
        }

        // Its update waits for the drain, and a first copy can take hours.
        if (!DrainReadiness.HasVolumes(task) && DirtyCheck.IsDirty(service, task, _view.Nodes.Get(task.NodeId)))
        {
            return null;
        }

        // The longer a task writes after its precopy, the more is left to copy while it is stopped.
        var precopiedAt = DrainReadiness.PrecopyOf(_view, task)?.PrecopiedAt?.ToDateTimeOffset();
        return _now - precopiedAt >= MoveLabels.TimeoutOf(service.Spec) ? null : _tasks[Readiness.Preparing].First();
    }

    /// <summary>
    /// Whether a task that depends on this one has yet to stop. Those with volumes are not waited for: one move may stop a service together
    /// with its dependencies, and the wait would be a cycle.
    /// </summary>
    public bool AwaitsDependants(SwarmTask task) => NeededServices.Contains(task.ServiceId);

    /// <summary>Whether a task that could start now waits for a service that it depends on.</summary>
    public bool AwaitsDependencies(SwarmTask task) => _now - WaitingSince(task) < DrainReadiness.DependencyTimeout
        && DrainReadiness.DependenciesOf(_view, task).Any(one => MustAwait(one.Service, one.Condition));

    private static DrainGap Of(StoreView view, string project, DateTimeOffset now)
    {
        var known = s_known.GetOrCreateValue(view);
        return known.TryGetValue(project, out var gap) && gap._now == now ? gap : known[project] = new(view, project, now);
    }

    private static string? ProjectOf(SwarmTask task) => ServiceStates.ProjectOf(task.ServiceAnnotations);

    private static DateTimeOffset WaitingSince(SwarmTask task) => task.Lineage?.StartAfter?.ToDateTimeOffset() ?? task.CreatedAt();

    /// <summary>A short history of tasks may have lost the predecessor.</summary>
    private static bool IsSuccessor(StoreView view, SwarmTask task) =>
        task is { Status.State: < TaskState.Running, Lineage.MovedFrom: { Length: > 0 } id }
        && (view.Tasks.Get(id) is not { } old || (!old.IsRunnable() && DrainReadiness.IsOnDrainedNode(view, old)));

    private bool AwaitsStop(SwarmTask successor) => _view.Tasks.Get(successor.Lineage.MovedFrom) is { } old && !old.IsFinished()
        && _now - WaitingSince(successor) < SlotRestarter.LongestStopTime(_view, old);

    private bool MustAwait(Service dependency, DependencyCondition condition)
    {
        var leaving = _tasks[Readiness.Ready].Where(other => HasBegun && other.ServiceId == dependency.Id).ToList();
        if (_view.TasksOfService(dependency.Id).Any(other => Precopies.IsServing(other) && !leaving.Exists(one => one.Id == other.Id)))
        {
            return false;
        }

        var coming = Coming.Where(other => other.ServiceId == dependency.Id).ToList();
        var hasStarted = condition == DependencyCondition.Started && coming.Exists(other => UnmetDependency.StartedAt(other) <= _now);
        return leaving.Count + coming.Count > 0 && !hasStarted;
    }
}
