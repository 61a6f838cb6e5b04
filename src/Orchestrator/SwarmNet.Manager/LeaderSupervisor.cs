using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager;

/// <summary>Runs the leader's work until it is disposed. Work that fails is logged, shown as a node problem, and started again.</summary>
/// <param name="problems">The problems of the leader's own node.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Gets each failure.</param>
public sealed partial class LeaderSupervisor(NodeProblems problems, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_restartDelay = TimeSpan.FromSeconds(1);

    // A problem ends when its work has not failed for so long.
    private static readonly TimeSpan s_recovery = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _running = [];
    private readonly Dictionary<string, ITimer> _recoveries = [];

    /// <summary>Starts work that runs until it is cancelled. Work that returns is done. Not thread-safe.</summary>
    public void Start(string name, Func<CancellationToken, Task> work) =>
        _running.Add(Task.Run(() => RunAsync(name, work, _stopping.Token)));

    /// <summary>Reports a failure that its work survives, such as that of one item among many.</summary>
    public void Report(string name, Exception failure)
    {
        // The term is about to end, and the next leader continues.
        if (failure is StoreException { Error: StoreError.NotLeader })
        {
            return;
        }

        LogFault(logger, failure, name);

        // A full disk is a problem of its own, and a lost race is none.
        if (failure is StoreException { Error: StoreError.DiskFull or StoreError.OutOfSequence })
        {
            return;
        }

        var subject = $"the leader's {name}";
        lock (_recoveries)
        {
            _recoveries.GetValueOrDefault(subject)?.Dispose();
            _recoveries[subject] = time.CreateTimer(_ => problems.Set(subject), null, s_recovery, Timeout.InfiniteTimeSpan);
            problems.Set(subject, new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Daemon,
                Subject = subject,
                Text = $"it failed with {failure.GetType().Name} and is tried again: {failure.Message}",
                Remedy = "report the error in the daemon's log on that node as a bug",
            });
        }
    }

    /// <summary>Cancels the work, waits for it, and ends its problems.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_running);
        _stopping.Dispose();
        foreach (var (subject, timer) in _recoveries)
        {
            await timer.DisposeAsync();
            problems.Set(subject);
        }
    }

    private async Task RunAsync(string name, Func<CancellationToken, Task> work, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await work(stopping);
                return;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                Report(name, failure);
            }

            await Task.Delay(s_restartDelay, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(2001, LogLevel.Error, "{Work} failed and starts again.")]
    private static partial void LogFault(ILogger logger, Exception exception, string work);
}
