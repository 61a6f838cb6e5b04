using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.OneOffs;

/// <summary>Removes a one-off job that its client has left behind, some time after its task has ended.</summary>
internal sealed class OneOffReaper : QueueReconciler
{
    /// <summary>For so long its output can still be read.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    public override bool Wants(in StoreEvent change) => change.After is Service service && IsOneOff(service);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Service)change.After!).Id, now);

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
        if (endedAt + KeptFor > now)
        {
            Queue.Mark(id, endedAt + KeptFor);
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

    private static bool IsOneOff(Service service) =>
        service is { JobStatus.LastExecution: not null, Runs: null }
            && KnownLabels.OneOffOf.TextIn(service.Spec.Annotations.Labels) is not null;
}
