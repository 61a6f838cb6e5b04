using System.Diagnostics;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>The loop of commands that wait for the swarm to reach a state.</summary>
internal static class Convergence
{
    public const int IntervalMs = 200;
    private const int ShortestPauseMs = 15;

    /// <summary>Repeats a check, and flushes what it has printed, until it returns true. False if the user interrupts the wait.</summary>
    /// <remarks>An eager wait checks more often during its first seconds.</remarks>
    public static bool Wait(CliContext context, Func<bool> check, bool isEager = false) =>
        Wait(context, check, waitedMs => isEager ? Math.Clamp(waitedMs / 25, ShortestPauseMs, IntervalMs) : IntervalMs);

    /// <summary>The same with pauses of its own, in milliseconds, by the time that it has waited.</summary>
    public static bool Wait(CliContext context, Func<bool> check, Func<long, long> pauseMs)
    {
        var clock = Stopwatch.StartNew();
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
        }
        while (!interrupt.Token.WaitHandle.WaitOne((int)pauseMs(clock.ElapsedMilliseconds)));
        return false;
    }

    /// <summary>The IDs of the nodes that are not down.</summary>
    public static HashSet<string> NodesUp(CliContext context) =>
        [.. context.Client.GetAll<EngineNode>("/nodes").Where(node => node.State != "down").Select(node => node.ID)];
}
