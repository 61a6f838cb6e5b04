using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>The loop of commands that wait for the swarm to reach a state.</summary>
internal static class Convergence
{
    private const int IntervalMs = 200;

    /// <summary>Repeats a check, and flushes what it has printed, until it returns true. False if the user interrupts the wait.</summary>
    /// <remarks>An eager wait checks more often during its first seconds.</remarks>
    public static bool Wait(CliContext context, Func<bool> check, bool isEager = false)
    {
        var pauseMs = isEager ? 15 : IntervalMs;
        using var interrupt = new CancellationTokenSource();
        using var registration = context.CatchInterrupt(interrupt);
        do
        {
            var isOver = check();
            context.Flush();
            if (isOver)
            {
                return true;
            }

            pauseMs = Math.Min(pauseMs + 2, IntervalMs);
        }
        while (!interrupt.Token.WaitHandle.WaitOne(pauseMs));

        return false;
    }

    /// <summary>The IDs of the nodes that are not down.</summary>
    public static HashSet<string> NodesUp(CliContext context) =>
        [.. context.Client.GetAll<EngineNode>("/nodes").Where(node => node.State != "down").Select(node => node.ID)];
}
