using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Dependencies;

/// <summary>The jobs that an update of a service can wait for: those that must complete, and that run because they were updated.</summary>
internal static class AwaitedJobs
{
    private const int ManyFailures = 3;

    public static IEnumerable<(ServiceDependency Dependency, Service Job, DateTimeOffset StartedAt)> Of(StoreView view, Service service) =>
        from dependency in DependenciesFeature.Of(service.Spec)
        where dependency.Condition == DependencyCondition.Completed
        let job = view.Services.FindByName(dependency.Service)
        where job is { Runs: null } && !job.IsStopped() && !UnmetDependency.NeverEnds(job)
        let startedAt = job.JobStatus?.LastExecution
            ?? job.History.LastOrDefault(change => change.Kind != ServiceChange.Types.Kind.Scaled)?.At
        select (dependency, job, startedAt?.ToDateTimeOffset() ?? DateTimeOffset.MinValue);

    /// <summary>The worst of those that were started after a time, or at any time for null. Null if all have completed.</summary>
    public static UnmetDependency? Unmet(StoreView view, Service service, Timestamp? after, DateTimeOffset now) => Of(view, service)
        .Where(awaited => after is null || awaited.StartedAt > after.ToDateTimeOffset())
        .Select(awaited => Judge(view, awaited.Dependency, awaited.Job, now)).OfType<UnmetDependency>().MaxBy(unmet => unmet.IsHopeless);

    /// <summary>The names of the jobs that a service must wait for, and that do not exist.</summary>
    public static List<string> Missing(StoreView view, ServiceSpec spec) =>
    [
        .. DependenciesFeature.Of(spec).Where(dependency => dependency is { Condition: DependencyCondition.Completed, IsOptional: false })
            .Select(dependency => dependency.Service).Where(name => view.Services.FindByName(name) is null),
    ];

    /// <summary>Whether a service waits for this job, whose last run has failed for good.</summary>
    public static bool HasFailed(StoreView view, Service job, DateTimeOffset now) => !UnmetDependency.NeverEnds(job)
        && view.Services.All.SelectMany(service => Of(view, service))
            .Any(awaited => awaited.Job.Id == job.Id && UnmetDependency.Of(view, awaited.Dependency, now) is { IsHopeless: true });

    private static UnmetDependency? Judge(StoreView view, ServiceDependency dependency, Service job, DateTimeOffset now)
    {
        // After a rollback, its completed tasks are those of the version before.
        if (job is { JobStatus: null, UpdateStatus.State: >= UpdateStatus.Types.UpdateState.UpdateRollbackStarted })
        {
            return dependency.IsOptional ? null : new($"{dependency.Reason()}, but its own update was rolled back", IsHopeless: true);
        }

        var unmet = UnmetDependency.Of(view, dependency, now);
        var tasks = view.TasksOfService(job.Id);
        var isTooEarly = tasks.Any(task => task.IsRunnable() && RestartBackoff.IsStillQuick(task));
        return unmet is { IsHopeless: false } && !isTooEarly && tasks.Count(HasFailedLately) >= ManyFailures
            ? new($"{unmet.Reason}, but it keeps failing")
            : unmet;

        bool HasFailedLately(SwarmTask task) => task.Status.State is TaskState.Failed or TaskState.Rejected
            && task.JobIteration.Index() == (job.JobStatus?.JobIteration).Index() && DirtyCheck.HasRevision(job, task);
    }
}
