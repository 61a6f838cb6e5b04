using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>A task has its service's labels as they were when it was made. This gives a new drain time to those that run: they are the next to stop.</summary>
internal sealed class DrainTimeCopier : IReconciler
{
    private readonly WorkQueue<string> _queue = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public DateTimeOffset? Due => _queue.Due;

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => change is { Before: Service before, After: Service after } && Of(before.Spec.Annotations) != Of(after.Spec.Annotations);

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _queue.Clear();
        foreach (var service in view.Services.All.Where(service => (Of(service.Spec.Annotations) ?? Of(service.PreviousSpec?.Annotations)) is not null))
        {
            _queue.Mark(service.Id, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now) => _queue.Mark(((Service)change.Subject!).Id, now);

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        while (batch.Count < WriteBatch.Enough && _queue.TryTake(now, out var id))
        {
            var (serviceId, time) = (id, Of(view.Services.Get(id)?.Spec.Annotations));
            foreach (var task in view.TasksOfService(id).Where(task => !task.IsFinished() && Of(task.ServiceAnnotations) != time))
            {
                batch.Add(transaction => Copy(transaction, task.Id), () => _queue.Mark(serviceId, now));
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    private static string? Of(Annotations? service) => service?.Labels.GetValueOrDefault(DrainLabels.DrainTime);

    private static bool Copy(StoreTransaction transaction, string taskId)
    {
        if (transaction.View.Tasks.Get(taskId) is { ServiceAnnotations: not null } current && transaction.View.Services.Get(current.ServiceId) is { } service)
        {
            var task = current.Clone();
            task.ServiceAnnotations.Labels.Remove(DrainLabels.DrainTime);
            if (Of(service.Spec.Annotations) is { } time)
            {
                task.ServiceAnnotations.Labels[DrainLabels.DrainTime] = time;
            }

            transaction.Update(task);
        }

        return true;
    }
}
