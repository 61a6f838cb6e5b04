using System.Threading.Channels;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>Task statuses that no manager has yet: the newest of each task. Outlives sessions. Thread-safe.</summary>
internal sealed class StatusQueue
{
    /// <summary>Most statuses in one call.</summary>
    public const int MaxBatch = 100;

    // A stock manager takes 4 MiB per message.
    private const int MaxBatchBytes = 1024 * 1024;

    private static readonly TimeSpan s_gathering = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_afterReady = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, TaskStatus> _statuses = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();
    private readonly Channel<bool> _filled = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Takes a status; it replaces an unsent one of the same task, in that one's place.</summary>
    public void Add(string taskId, TaskStatus status)
    {
        lock (_lock)
        {
            if (!_statuses.ContainsKey(taskId))
            {
                _order.Enqueue(taskId);
            }

            _statuses[taskId] = status.Limited();
        }

        _filled.Writer.TryWrite(true);
    }

    /// <summary>Takes a status that may be older than an unsent one of its task.</summary>
    public void AddOlder(string taskId, TaskStatus status)
    {
        lock (_lock)
        {
            if (_statuses.ContainsKey(taskId))
            {
                return;
            }
        }

        Add(taskId, status);
    }

    /// <summary>Takes back a batch that no manager stored; newer statuses that came meanwhile stay.</summary>
    public void GiveBack(List<KeyValuePair<string, TaskStatus>> batch)
    {
        foreach (var (taskId, status) in batch)
        {
            AddOlder(taskId, status);
        }
    }

    /// <summary>
    /// Waits until a report is worth its call and its write to the store. The states before Starting follow each other quickly and the
    /// managers act on few of them, so they wait up to 100 ms for a later one. A task that stays Ready may have a predecessor that waits.
    /// </summary>
    public async Task GatherAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        while (!Has(TaskState.New))
        {
            await _filled.Reader.ReadAsync(cancellationToken);
        }

        Task? elapsed = null;
        Task? staysReady = null;
        while (!Has(TaskState.Starting))
        {
            elapsed ??= Task.Delay(s_gathering, time, cancellationToken);
            staysReady ??= Has(TaskState.Ready) ? Task.Delay(s_afterReady, time, cancellationToken) : null;
            var filled = _filled.Reader.WaitToReadAsync(cancellationToken).AsTask();
            if (await Task.WhenAny(elapsed, staysReady ?? elapsed, filled) != filled)
            {
                break;
            }

            cancellationToken.ThrowIfCancellationRequested();
            _filled.Reader.TryRead(out _);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>The next batch, oldest first; waits for one. The caller gives back (<see cref="GiveBack"/>) what was not stored.</summary>
    public async Task<List<KeyValuePair<string, TaskStatus>>> TakeAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            if (Take() is { Count: > 0 } batch)
            {
                return batch;
            }

            await _filled.Reader.ReadAsync(cancellationToken);
        }
    }

    private bool Has(TaskState atLeast)
    {
        lock (_lock)
        {
            return _statuses.Count >= MaxBatch || _statuses.Values.Any(status => status.State >= atLeast);
        }
    }

    private List<KeyValuePair<string, TaskStatus>> Take()
    {
        lock (_lock)
        {
            var batch = new List<KeyValuePair<string, TaskStatus>>();
            var sizeBytes = 0;
            while (batch.Count < MaxBatch && sizeBytes < MaxBatchBytes && _order.TryDequeue(out var taskId))
            {
                _statuses.Remove(taskId, out var status);
                batch.Add(KeyValuePair.Create(taskId, status!));
                sizeBytes += status!.CalculateSize();
            }

            return batch;
        }
    }
}
