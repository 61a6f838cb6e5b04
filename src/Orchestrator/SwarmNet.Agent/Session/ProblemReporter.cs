using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// Sends a node's problems to the leader whenever they change. It does so within the session, because a new session would interrupt
/// log streams.
/// </summary>
internal static class ProblemReporter
{
    /// <summary>Each report is a write to the store, so a problem that comes and goes is sent at most this often.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    /// <summary>Runs until it is cancelled. <paramref name="stored"/> is what the leader has from the start of the session.</summary>
    public static async Task RunAsync(
        NodeProblems problems, IReadOnlyList<NodeProblem> stored, Func<NodeProblemList, Task> send, TimeProvider time,
        CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = problems.Changed;
            var current = problems.Current;
            if (current.SequenceEqual(stored))
            {
                await changed.WaitAsync(cancellationToken);
                continue;
            }

            try
            {
                await send(new NodeProblemList { Problems = { current } });
                stored = current;
            }
            catch (RpcException) when (!cancellationToken.IsCancellationRequested)
            {
                // The leader may have stored it all the same, so the next list is sent whatever it is.
                stored = [new NodeProblem()];
            }

            await Task.Delay(s_pause, time, cancellationToken);
        }
    }
}
