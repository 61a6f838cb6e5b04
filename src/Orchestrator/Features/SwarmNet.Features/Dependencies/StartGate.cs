using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Dependencies;

/// <summary>
/// The gate of a service's first start. A service that is created with dependencies is stored as gated, and so are the tasks made of it, which the scheduler
/// leaves pending. This tells them what they wait for; when all dependencies are met it clears the mark of the service, for ever, and then those of its tasks.
/// </summary>
internal sealed class StartGate : IReconciler
{
    // Stands among the names of services for "any node": how many tasks a global service wants depends on them.
    private const string Nodes = "*";

    // One look for many reports of a large service.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(50);

    private readonly WorkQueue<string> _queue = new(StringComparer.Ordinal);

    // The ids of gated services by the names they wait for, and the other way round.
    private readonly Dictionary<string, HashSet<string>> _waiters = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, HashSet<string>> _awaited = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public DateTimeOffset? Due => _queue.Due;

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => change.Subject is Service or Node
        || (change.Subject is SwarmTask task && (task.IsHeld() || task.Status.State >= TaskState.Starting));

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now)
    {
        _queue.Clear();
        _waiters.Clear();
        _awaited.Clear();
        foreach (var service in view.Services.All.Where(service => service.IsGated || view.TasksOfService(service.Id).Any(TaskStates.IsHeld)))
        {
            _queue.Mark(service.Id, now);
        }
    }

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        var (gatedId, name) = change.Subject switch
        {
            Service service => (service.IsGated || change.Before is Service { IsGated: true } ? service.Id : null, service.Spec.Annotations.Name),
            SwarmTask task => (task.IsHeld() ? task.ServiceId : null, task.ServiceAnnotations?.Name ?? string.Empty),
            _ => (null, Nodes),
        };
        if (gatedId is not null)
        {
            _queue.Mark(gatedId, now + Gather);
        }

        if (_waiters.TryGetValue(name, out var waiters))
        {
            foreach (var id in waiters)
            {
                _queue.Mark(id, now + Gather);
            }
        }
    }

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        while (batch.Count < WriteBatch.Enough && _queue.TryTake(now, out var id))
        {
            Forget(id);
            if (view.Services.Get(id) is { } service)
            {
                Plan(batch, view, service, now);
            }
        }

        return batch.Count > 0 ? batch : null;
    }

    private void Plan(WriteBatch batch, StoreView view, Service service, DateTimeOffset now)
    {
        var reason = service.IsGated ? Await(view, service, now) : string.Empty;
        if (service.IsGated && reason.Length == 0)
        {
            batch.Add(transaction => Open(transaction, service), LookAgain);
            return;
        }

        foreach (var task in view.TasksOfService(service.Id).Where(task => task.IsHeld() && (!service.IsGated || task.Status.Err != reason)))
        {
            batch.Add(transaction => Tell(transaction, task.Id, reason), LookAgain);
        }

        void LookAgain() => _queue.Mark(service.Id, now);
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
            _queue.Mark(service.Id, at);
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

    private static bool Open(StoreTransaction transaction, Service service)
    {
        if (transaction.View.Services.Get(service.Id)?.Meta.Version.Index != service.Meta.Version.Index)
        {
            return false;
        }

        var open = service.Clone();
        open.IsGated = false;
        transaction.Update(open);
        return true;
    }

    /// <summary>Gives a task its reason to wait; without one it is the scheduler's.</summary>
    private static bool Tell(StoreTransaction transaction, string taskId, string reason)
    {
        if (transaction.View.Tasks.Get(taskId) is { } current && current.IsHeld())
        {
            var task = current.Clone();
            task.IsGated = reason.Length > 0;
            task.Status.Err = reason;
            transaction.Update(task);
        }

        return true;
    }
}
