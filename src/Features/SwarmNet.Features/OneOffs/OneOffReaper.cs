using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.OneOffs;

/// <summary>Removes a one-off job that its client has left behind, some time after its task has ended.</summary>
internal sealed class OneOffReaper : QueueReconciler
{
    /// <summary>For so long its output can still be read.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    /// <summary>The same for <c>run --rm --detach</c>, whose client must still see that the command has started.</summary>
    public static readonly TimeSpan KeptBriefly = TimeSpan.FromSeconds(5);

    public override bool Wants(in StoreEvent change) => change.After switch
    {
        Service service => IsOneOff(service),
        SwarmTask { JobIteration: not null } task => task.IsFinished() && GoesAtItsEnd(task.ServiceAnnotations),
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) =>
        Queue.Mark(change.After is SwarmTask task ? task.ServiceId : ((Service)change.After!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.Services.All.Where(IsOneOff).Select(service => service.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Services.Get(id) is not { } job || !IsOneOff(job))
        {
            return;
        }

        var endedAt = view.TasksOfService(id).Select(task => task.IsFinished() ? task.StateTime() : now)
            .Append(job.JobStatus.LastExecution.ToDateTimeOffset()).Max();
        var keptFor = GoesAtItsEnd(job.Spec.Annotations) && view.TasksOfService(id).Any(task => task.IsFinished()) ? KeptBriefly : KeptFor;
        if (endedAt + keptFor > now)
        {
            Queue.Mark(id, endedAt + keptFor);
            return;
        }

        batch.Add(
            transaction =>
            {
                var isSame = ReferenceEquals(transaction.View.Services.Get(id), job);
                if (isSame)
                {
                    transaction.Remove(job);
                }

                return isSame;
            },
            () => Queue.Mark(id, now));
    }

    private static bool GoesAtItsEnd(Annotations? job) => KnownLabels.OneOffRemove.TextIn(job?.Labels) is not null;

    private static bool IsOneOff(Service service) =>
        service is { JobStatus.LastExecution: not null, Runs: null }
            && KnownLabels.OneOffOf.TextIn(service.Spec.Annotations.Labels) is not null;
}
