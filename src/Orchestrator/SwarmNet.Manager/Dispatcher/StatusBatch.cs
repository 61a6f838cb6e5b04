using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Collects the statuses that nodes report and writes them to the store: the first few at once, then one write per pause. A node is
/// answered when its statuses are stored, or with what kept them from it: until then they are the node's to keep and to report again.
/// </summary>
internal sealed partial class StatusBatch(ClusterStore store, string managerId, TimeProvider time, ILogger logger)
{
    /// <summary>The pause between writes. Nodes wait for it, so it is short.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    /// <summary>The pause after a write that failed, for a full disk is not empty at once.</summary>
    public static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Channel<bool> _filled = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private Waiting _waiting = new();
    private bool _hasEnded;

    /// <summary>
    /// Takes statuses of tasks that the store has (which bounds them); of two for one task the one that is further on stays. The returned task
    /// completes when they are stored, and fails with <see cref="StoreException"/> when they are not.
    /// </summary>
    public Task AddAsync(IReadOnlyCollection<KeyValuePair<string, TaskStatus>> statuses)
    {
        Task stored;
        lock (_lock)
        {
            if (statuses.Count == 0 || _hasEnded)
            {
                return _hasEnded ? Task.FromException(StoreException.NotLeader()) : Task.CompletedTask;
            }

            foreach (var (taskId, status) in statuses)
            {
                if (!_waiting.Statuses.TryGetValue(taskId, out var waiting) || waiting.State <= status.State)
                {
                    _waiting.Statuses[taskId] = status;
                }
            }

            stored = _waiting.Stored.Task;
        }

        _filled.Writer.TryWrite(true);
        return stored;
    }

    /// <summary>Writes until cancelled, and then once more what is left.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var pace = new Pace(time, Pause);
        try
        {
            while (true)
            {
                await _filled.Reader.ReadAsync(cancellationToken);
                await Task.Delay(await WriteAsync() ? pace.Sent() + store.Load.Pause : FailurePause, time, cancellationToken);
            }
        }
        catch (OperationCanceledException)
        {
            lock (_lock)
            {
                _hasEnded = true;
            }

            await WriteAsync();
        }
    }

    /// <summary>Writes what waits and answers whoever waits for it; false when the store refused.</summary>
    private async Task<bool> WriteAsync()
    {
        Waiting batch;
        lock (_lock)
        {
            (batch, _waiting) = (_waiting, new Waiting());
        }

        KeyValuePair<string, TaskStatus>[] statuses = [.. batch.Statuses];
        try
        {
            try
            {
                await store.UpdateBatchAsync(statuses, (transaction, status) => Apply(transaction, status.Key, status.Value), CancellationToken.None);
            }
            catch (StoreException failure) when (failure.Error == StoreError.TooLarge)
            {
                await WriteEachAsync(statuses);
            }

            batch.Stored.SetResult();
            return true;
        }
        catch (Exception failure)
        {
            // Whatever it was, the next batch must be tried.
            StatusesNotStored(statuses.Length, failure.Message);
            batch.Stored.SetException(failure);
            return false;
        }
    }

    /// <summary>One task that is too large for the log together with its status must not cost the others theirs.</summary>
    private async Task WriteEachAsync(KeyValuePair<string, TaskStatus>[] statuses)
    {
        foreach (var (taskId, status) in statuses)
        {
            try
            {
                await store.UpdateAsync(transaction => Apply(transaction, taskId, status), CancellationToken.None);
            }
            catch (StoreException failure) when (failure.Error == StoreError.TooLarge)
            {
                // It never will fit, so its node need not keep it.
                StatusLost(taskId, failure.Message);
            }
        }
    }

    private void Apply(StoreTransaction transaction, string taskId, TaskStatus status)
    {
        if (transaction.View.Tasks.Get(taskId) is not { } stored || IsSame(stored.Status, status))
        {
            return;
        }

        // States only move forward.
        if (!(stored.Status?.State > status.State))
        {
            transaction.Update(stored.WithStatus(status, managerId, transaction.Now));
        }

        var features = transaction.View.Features;
        for (var i = 0; i < features.Count; i++)
        {
            features[i].TakeStatus(transaction, taskId, status);
        }
    }

    private static bool IsSame(TaskStatus? stored, TaskStatus reported)
    {
        if (stored is null || stored.State != reported.State)
        {
            return false;
        }

        var bare = stored.Clone();
        bare.AppliedBy = reported.AppliedBy;
        bare.AppliedAt = reported.AppliedAt;
        return bare.Equals(reported);
    }

    [LoggerMessage(2111, LogLevel.Warning, "The status of task {TaskId} could not be stored: {Reason}")]
    private partial void StatusLost(string taskId, string reason);

    [LoggerMessage(2100, LogLevel.Warning, "{Count} task statuses could not be stored: {Reason} Their nodes report them again.")]
    private partial void StatusesNotStored(int count, string reason);

    /// <summary>The newest status of each task that waits for the next write, and who waits for it.</summary>
    private sealed class Waiting
    {
        public Dictionary<string, TaskStatus> Statuses { get; } = new(StringComparer.Ordinal);

        public TaskCompletionSource Stored { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
