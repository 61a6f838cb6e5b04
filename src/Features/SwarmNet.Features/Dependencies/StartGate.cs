namespace SwarmNet.Features.Dependencies;

/// <summary>
/// The gate of a service's first start. A service that is created with dependencies is stored as gated, and so are the tasks made of it, which the scheduler
/// leaves pending. This tells them what they wait for; when all dependencies are met it clears the mark of the service, for ever, and then those of its tasks.
/// </summary>
internal sealed class StartGate : QueueReconciler
{
    // Stands among the names of services for "any node": how many tasks a global service wants depends on them.
    private const string Nodes = "*";

    // One look for many reports of a large service.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(50);

    // The ids of gated services by the names they wait for, and the other way round.
    private readonly Dictionary<string, HashSet<string>> _waiters = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, HashSet<string>> _awaited = new(StringComparer.Ordinal);

    public override bool Wants(in StoreEvent change) => change.Subject is Service or Node
        || (change.Subject is SwarmTask task && (task.IsHeld() || task.Status.State >= TaskState.Starting));

    public override void Observe(in StoreEvent change, DateTimeOffset now)
    {
        var (gatedId, name) = change.Subject switch
        {
            Service service => (service.IsGated || change.Before is Service { IsGated: true } ? service.Id : null, service.Spec.Annotations.Name),
            SwarmTask task => (task.IsHeld() ? task.ServiceId : null, task.ServiceAnnotations?.Name ?? string.Empty),
            _ => (null, Nodes),
        };

        // A service has few changes of its own and of its first slot, and each delay adds up along a chain of dependencies.
        var due = change.Subject is Service or SwarmTask { Slot: 1 } ? now : now + Gather;
        if (gatedId is not null)
        {
            Queue.Mark(gatedId, due);
        }

        if (_waiters.TryGetValue(name, out var waiters))
        {
            foreach (var id in waiters)
            {
                Queue.Mark(id, due);
            }
        }
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now)
    {
        _waiters.Clear();
        _awaited.Clear();
        return view.Services.All.Where(service => service.IsGated || view.TasksOfService(service.Id).Any(TaskStates.IsHeld))
            .Select(service => service.Id);
    }

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        Forget(id);
        if (view.Services.Get(id) is not { } service)
        {
            return;
        }

        var reason = service.IsGated ? Await(view, service, now) : string.Empty;
        if (service.IsGated && reason.Length == 0)
        {
            batch.Add(transaction => transaction.TryUpdate(new Service(service) { IsGated = false }), () => Queue.Mark(id, now));
            return;
        }

        foreach (var task in view.TasksOfService(service.Id).Where(task => task.IsHeld() && (!service.IsGated || task.Status.Err != reason)))
        {
            // Without a reason to wait, the task is the scheduler's.
            batch.ChangeTask(task.Id, TaskStates.IsHeld, (held, _) => (held.IsGated, held.Status.Err) = (reason.Length > 0, reason));
        }
    }

    /// <summary>Notes what can change the answer, and says what the service waits for; empty for nothing.</summary>
    private string Await(StoreView view, Service service, DateTimeOffset now)
    {
        var names = _awaited[service.Id] = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        UnmetDependency? worst = null;
        foreach (var dependency in DependenciesFeature.Of(service.Spec))
        {
            names.Add(dependency.Service);
            if (view.Services.FindByName(dependency.Service)?.Spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob)
            {
                names.Add(Nodes);
            }

            if (UnmetDependency.Of(view, dependency, now) is { } unmet && (worst is null || (unmet.IsHopeless && !worst.IsHopeless)))
            {
                worst = unmet;
            }
        }

        foreach (var name in names)
        {
            _waiters.TryAdd(name, []);
            _waiters[name].Add(service.Id);
        }

        if (worst?.MetAt is { } at)
        {
            Queue.Mark(service.Id, at);
        }

        return worst?.Reason ?? string.Empty;
    }

    private void Forget(string serviceId)
    {
        _awaited.Remove(serviceId, out var names);
        foreach (var name in names ?? [])
        {
            if (_waiters[name].Remove(serviceId) && _waiters[name].Count == 0)
            {
                _waiters.Remove(name);
            }
        }
    }
}
