using Microsoft.Extensions.Logging;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Limits how long a starting daemon waits for leftover containers to be removed. SIGKILL does not end a process in uninterruptible sleep,
/// for example on a dead NFS mount, and such a process must not keep the node down.
/// </summary>
internal static partial class StartupCleanup
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Waits for all removals together. One that fails is logged; one that is late is logged and goes on in the background.
    /// </summary>
    public static async Task WaitAsync(
        IEnumerable<(string ContainerId, Task Removal)> removals, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        var watched = removals.Select(one => (one.ContainerId, Removal: WatchAsync(one.ContainerId, one.Removal, logger))).ToList();
        try
        {
            await Task.WhenAll(watched.Select(one => one.Removal)).WaitAsync(Timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            foreach (var (id, _) in watched.Where(one => !one.Removal.IsCompleted))
            {
                LogLate(logger, id, Timeout.TotalSeconds);
            }
        }
    }

    private static async Task WatchAsync(string id, Task removal, ILogger logger)
    {
        try
        {
            await removal;
        }
        catch (OperationCanceledException)
        {
            // The daemon is stopping; the next start tries again.
        }
        catch (Exception e)
        {
            LogFailed(logger, id, e.Message);
        }
    }

    [LoggerMessage(4240, LogLevel.Warning, "Leftover container {ContainerId} has not ended within {Seconds} s; it is removed when it does")]
    private static partial void LogLate(ILogger logger, string containerId, double seconds);

    [LoggerMessage(4241, LogLevel.Error, "Leftover container {ContainerId} could not be removed; the next start tries again: {Error}")]
    private static partial void LogFailed(ILogger logger, string containerId, string error);
}
