namespace SwarmNet.Features.Metrics;

/// <summary>
/// Adds up, for each service, by how much a figure of its tasks rises. It follows the store's changes from its first reading on. So every
/// manager has the same increase, whichever leads, and a task still counts after it has left the history.
/// </summary>
/// <param name="current">The manager's store; null while there is none.</param>
/// <param name="figure">The figure of a task's status.</param>
/// <param name="time">The clock.</param>
internal sealed class TaskCounter(Func<ClusterStore?> current, Func<TaskStatus, long> figure, TimeProvider time) : IDisposable
{
    // The changes wait for the next reading, which may never come.
    private const int MaxWaiting = 2048;

    private readonly Lock _lock = new();
    private Dictionary<string, long> _totals = [];
    private ClusterStore? _store;
    private StoreWatcher? _watcher;
    private DateTimeOffset _since;

    public static long Failures(TaskStatus status) => status.State is TaskState.Failed or TaskState.Rejected ? 1 : 0;

    /// <summary>Earlier releases, and nodes with a Docker Engine, only say whether a task that has ended had any such kill.</summary>
    public static long OomKills(TaskStatus status) => status.OomKills?.Count ?? (status.Details is { OutOfMemory: true } ? 1 : 0);

    /// <summary>A service's first reading is 0, because Prometheus sees no increase in the first sample of a series.</summary>
    public List<(Service Service, long Total)> Read()
    {
        lock (_lock)
        {
            if (current() is var store && store != _store)
            {
                _watcher?.Dispose();
                (_store, _since) = (store, time.GetUtcNow());
                _watcher = store?.Watch(change => Rise(change) > 0, MaxWaiting);
            }

            var known = _totals.Keys.ToHashSet();
            while (_watcher?.Events.TryRead(out var change) == true)
            {
                // A manager that catches up on the log applies old changes.
                if (change.After is SwarmTask task && task.StateTime() >= _since)
                {
                    _totals[task.ServiceId] = _totals.GetValueOrDefault(task.ServiceId) + Rise(change);
                }
            }

            var services = store?.View.Services.All.ToList() ?? [];
            _totals = services.ToDictionary(service => service.Id, service => _totals.GetValueOrDefault(service.Id));
            return services.ConvertAll(service => (service, known.Contains(service.Id) ? _totals[service.Id] : 0));
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _watcher?.Dispose();
        }
    }

    private long Rise(StoreEvent change) => change is { Before: SwarmTask { Status: { } before }, After: SwarmTask { Status: { } after } }
        ? figure(after) - figure(before)
        : 0;
}
