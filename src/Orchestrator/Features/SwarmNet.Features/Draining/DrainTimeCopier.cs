using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>A task has its service's labels as they were when it was made. This gives a new drain time to those that run: they are the next to stop.</summary>
internal sealed class DrainTimeCopier : QueueReconciler
{
    public override bool Wants(in StoreEvent change) => change is { Before: Service before, After: Service after } && Of(before.Spec.Annotations) != Of(after.Spec.Annotations);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Service)change.Subject!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => view.Services.All
        .Where(service => (Of(service.Spec.Annotations) ?? Of(service.PreviousSpec?.Annotations)) is not null)
        .Select(service => service.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        var time = Of(view.Services.Get(id)?.Spec.Annotations);
        foreach (var task in view.TasksOfService(id).Where(task => !task.IsFinished() && Of(task.ServiceAnnotations) != time))
        {
            batch.ChangeTask(task.Id, current => current.ServiceAnnotations is not null, Copy);
        }
    }

    private static string? Of(Annotations? service) => service?.Labels.GetValueOrDefault(DrainLabels.DrainTime);

    private static void Copy(SwarmTask task, StoreTransaction transaction)
    {
        // The tasks of a removed service keep the time that they have.
        var time = Of(transaction.View.Services.Get(task.ServiceId)?.Spec.Annotations ?? task.ServiceAnnotations);
        task.ServiceAnnotations.Labels.Remove(DrainLabels.DrainTime);
        if (time is not null)
        {
            task.ServiceAnnotations.Labels[DrainLabels.DrainTime] = time;
        }
    }
}
