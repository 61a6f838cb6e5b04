namespace SwarmNet.Features.Dependencies;

/// <summary>A migration is a job, or a service that is not restarted, whose completion another service waits for. Pure.</summary>
internal static class Migrations
{
    /// <summary>The migrations that these services wait for.</summary>
    public static IEnumerable<Service> Of(StoreView view, IEnumerable<Service> services) =>
        services.SelectMany(service => AwaitedJobs.Of(view, service)).Select(awaited => awaited.Job).DistinctBy(job => job.Id);

    /// <summary>The job's tasks that a node runs now, or may start before it would hear of a change.</summary>
    public static IEnumerable<SwarmTask> RunningTasks(StoreView view, Service job) => view.TasksOfService(job.Id).Where(task =>
        task is { DesiredState: TaskState.Running or TaskState.Complete, Status.State: >= TaskState.Assigned and <= TaskState.Running });

    /// <summary>How many slots of a service that is no job have exited with 0, and get no further task.</summary>
    public static int CompletedSlots(StoreView view, Service service) => service.JobStatus is not null || UnmetDependency.NeverEnds(service)
        ? 0
        : UnmetDependency.Ends(view, service).Count(state => state == TaskState.Complete);

    /// <summary>Whether a change of a job ends the run that it has. <paramref name="after"/> is null for a removal.</summary>
    public static bool EndsRun(Service before, Service? after) => after is null || after.IsStopped()
        || !Equals(before.JobStatus, after.JobStatus) || !UpdateGateFeature.RunTheSame(before.Spec, after.Spec);

    /// <summary>What the client is told who has updated one service. <paramref name="view"/> is the store before the update.</summary>
    public static IEnumerable<string> Warnings(StoreView view, Service before, Service after)
    {
        var name = before.Spec.Annotations.Name;
        if (!UnmetDependency.NeverEnds(before) && EndsRun(before, after) && RunningTasks(view, before).Any()
            && Of(view, view.Services.All).Any(job => job.Id == before.Id))
        {
            yield return $"this stops the running migration {name}";
        }

        if (after.IsOnHold() && AwaitedJobs.Missing(view, after.Spec) is [_, ..] missing)
        {
            yield return $"{name} depends on {Wording.List(missing)}, which does not exist: unless that is created within "
                + $"{Wording.Span(UpdateGateFeature.SettleTime)}, the update goes ahead without it";
        }
    }
}
