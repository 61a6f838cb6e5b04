using System.Collections.Concurrent;

namespace SwarmNet.Engine.Volumes;

/// <summary>
/// The new volumes that a swarm's managers do not know yet. The command that has created one waits for the node's report, or a service
/// that is created next could start with an empty volume elsewhere. Empty outside a swarm. Thread-safe.
/// </summary>
internal sealed class UnreportedVolumes(TimeProvider time)
{
    /// <summary>So many commands wait in a row, and then one in each <see cref="Interval"/>, because managers limit reports.</summary>
    public const int Burst = 10;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, TaskCompletionSource> _pending = new(StringComparer.Ordinal);
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private TimeSpan _spentUntil;
    private volatile bool _isOverdue;

    /// <summary>A command has begun to wait for a report.</summary>
    public event Action? Awaited;

    public void Add(string name) => _pending.TryAdd(name, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public void Remove(string name) => _ = _pending.TryRemove(name, out var waiting) && waiting.TrySetResult();

    /// <summary>Call this before listing the volumes, and call its result when the managers have stored the list.</summary>
    public Action BeginReport()
    {
        var listed = _pending.ToArray();
        return () =>
        {
            _isOverdue = false;
            Array.ForEach(listed, entry => _ = _pending.TryRemove(entry) && entry.Value.TrySetResult());
        };
    }

    /// <summary>No report is to be expected, so nobody waits until one has been stored.</summary>
    public void StopWaiting()
    {
        _isOverdue = true;
        _pending.Keys.ToList().ForEach(Remove);
    }

    /// <summary>Waits for the volumes' report, at most for <see cref="Timeout"/>: a node that is cut off still creates volumes.</summary>
    public async Task WaitAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        var reports = names.Select(name => _pending.GetValueOrDefault(name)?.Task).OfType<Task>().ToList();
        if (reports.Count == 0 || _isOverdue || !TryTakeTurn())
        {
            return;
        }

        Awaited?.Invoke();
        try
        {
            await Task.WhenAll(reports).WaitAsync(Timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            StopWaiting();
        }
    }

    private bool TryTakeTurn()
    {
        lock (_lock)
        {
            var now = time.GetElapsedTime(_started);
            var until = (_spentUntil > now ? _spentUntil : now) + Interval;
            var hasTurn = until - now <= Burst * Interval;
            _spentUntil = hasTurn ? until : _spentUntil;
            return hasTurn;
        }
    }
}
