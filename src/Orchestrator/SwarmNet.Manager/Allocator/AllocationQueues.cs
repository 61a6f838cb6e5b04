using SwarmNet.Manager.Reconcile;

namespace SwarmNet.Manager.Allocator;

/// <summary>The ids of the objects that the allocator has yet to look at: now, when another object is allocated, or when anything is freed.</summary>
internal sealed class AllocationQueues
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    // What could not be had; tried again when anything is freed, or after a while.
    private readonly List<(SortedSet<string> Queue, string Id)> _stuck = [];

    // Objects that wait for a network or a service to be allocated, or for a task to end, by its id.
    private readonly Dictionary<string, HashSet<(SortedSet<string> Queue, string Id)>> _waiting = [];

    public SortedSet<string> Networks { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Nodes { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Services { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Tasks { get; } = new(StringComparer.Ordinal);

    /// <summary>Tasks that go into <see cref="Tasks"/> at a time.</summary>
    public WorkQueue<string> LaterTasks { get; } = new(StringComparer.Ordinal);

    public bool HasPending => Networks.Count + Nodes.Count + Services.Count + Tasks.Count > 0;

    public DateTimeOffset? RetryAt { get; private set; }

    public void ScheduleRetry(DateTimeOffset now) => RetryAt = _stuck.Count == 0 ? null : RetryAt ?? now + RetryInterval;

    public bool IsStuck(SortedSet<string> queue, string id) => _stuck.Contains((queue, id));

    public void MarkStuck(SortedSet<string> queue, string id) => _stuck.Add((queue, id));

    public void RetryStuck()
    {
        foreach (var (queue, id) in _stuck)
        {
            queue.Add(id);
        }

        _stuck.Clear();
        RetryAt = null;
    }

    public void WaitFor(string key, SortedSet<string> queue, string id)
    {
        if (!_waiting.TryGetValue(key, out var waiters))
        {
            _waiting[key] = waiters = [];
        }

        waiters.Add((queue, id));
    }

    public void WakeWaiting(string key)
    {
        if (_waiting.Remove(key, out var waiters))
        {
            foreach (var (queue, id) in waiters)
            {
                queue.Add(id);
            }
        }
    }
}
