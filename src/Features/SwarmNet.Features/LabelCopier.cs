namespace SwarmNet.Features;

/// <summary>
/// A task has its service's labels as they were when it was created. This keeps some of them up to date on the tasks that run, which
/// need them while they stop, when the service may be gone.
/// </summary>
/// <param name="names">The labels.</param>
internal abstract class LabelCopier(params string[] names) : QueueReconciler
{
    public override bool Wants(in StoreEvent change) =>
        change is { Before: Service before, After: Service after } && Differ(before.Spec.Annotations, after.Spec.Annotations);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Service)change.Subject!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => view.Services.All
        .Where(service => Differ(service.Spec.Annotations, null) || Differ(service.PreviousSpec?.Annotations, null))
        .Select(service => service.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        var labels = view.Services.Get(id)?.Spec.Annotations;
        foreach (var task in view.TasksOfService(id).Where(task => !task.IsFinished() && Differ(task.ServiceAnnotations, labels)))
        {
            batch.ChangeTask(task.Id, current => current.ServiceAnnotations is not null, Copy);
        }
    }

    private bool Differ(Annotations? one, Annotations? other) =>
        Array.Exists(names, name => one?.Labels.GetValueOrDefault(name) != other?.Labels.GetValueOrDefault(name));

    private void Copy(SwarmTask task, StoreTransaction transaction)
    {
        // The tasks of a removed service keep what they have.
        if (transaction.View.Services.Get(task.ServiceId) is not { } service)
        {
            return;
        }

        foreach (var name in names)
        {
            task.ServiceAnnotations.Labels.Remove(name);
            if (service.Spec.Annotations.Labels.TryGetValue(name, out var text))
            {
                task.ServiceAnnotations.Labels[name] = text;
            }
        }
    }
}
