using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>The loop of commands that wait for the swarm to reach a state.</summary>
internal static class Convergence
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Repeats a check, and flushes what it has printed, until it returns true. False if the user interrupts the wait.</summary>
    public static bool Wait(CliContext context, Func<bool> check)
    {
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
        while (!interrupt.Token.WaitHandle.WaitOne(s_interval));

        return false;
    }

    /// <summary>The IDs of the nodes that are not down.</summary>
    public static HashSet<string> NodesUp(CliContext context) =>
        [.. context.Client.Get("/nodes").Items().Where(node => node.Text("Status", "State") != "down").Select(node => node.Text("ID"))];
}
