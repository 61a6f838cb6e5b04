using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>
/// Until it is disposed, an exception that nothing catches on a thread, in a timer or in a signal handler becomes a node problem instead
/// of ending the process. Nothing shows whether the failed work was resumed, so the problem stays until the daemon restarts.
/// </summary>
internal sealed partial class BackgroundFailures : IDisposable
{
    /// <summary>The most failures that are told apart, so that they leave room for the node's other problems.</summary>
    public const int MaxCount = 8;

    /// <summary>How long a part of the daemon may take to stop after a failure.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private static volatile BackgroundFailures? s_current;

    private readonly Dictionary<(string Subject, Type Type), NodeProblem> _seen = [];
    private readonly NodeProblems _problems;
    private readonly ILogger _logger;

    // The runtime takes one handler for the life of the process.
    static BackgroundFailures() => ExceptionHandling.SetUnhandledExceptionHandler(failure =>
    {
        var current = s_current;
        current?.Report(failure);
        return current is not null;
    });

    public BackgroundFailures(NodeProblems problems, ILogger logger)
    {
        (_problems, _logger) = (problems, logger);
        s_current = this;
    }

    /// <summary>Waits for a part to stop. A failed thread or timer never reports its end, so then the wait is limited.</summary>
    public static async Task AwaitStopAsync(Task stopped, NodeProblems? problems, TimeProvider time)
    {
        var hasFailed = problems?.Current.Any(problem => problem.Kind == NodeProblem.Types.Area.Daemon) == true;
        try
        {
            await stopped.WaitAsync(hasFailed ? StopTimeout : Timeout.InfiniteTimeSpan, time);
        }
        catch (TimeoutException) when (!stopped.IsCompleted)
        {
            // The other parts still stop in order.
        }
    }

    public void Dispose() => s_current = null;

    private void Report(Exception failure)
    {
        var subject = Thread.CurrentThread is { IsThreadPoolThread: false, Name: { } name } ? $"thread \"{name}\"" : "background work";
        lock (_seen)
        {
            // A periodic timer may fail at every tick.
            if (_seen.Count == MaxCount || _seen.ContainsKey((subject, failure.GetType())))
            {
                return;
            }

            _seen[(subject, failure.GetType())] = new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Daemon,
                Subject = subject,
                Text = $"it failed with {failure.GetType().Name}, so a part of the daemon may have stopped: {failure.Message}",
                Remedy = "run `systemctl restart swarm` on that node, which stops no container, and report the error in its log as a bug",
                AffectsAllTasks = true,
            };
            _problems.Set("background failures", _seen.Values);
        }

        LogFailed(subject, failure);
    }

    [LoggerMessage(5095, LogLevel.Error, "The daemon's {Subject} failed")]
    private partial void LogFailed(string subject, Exception failure);
}
