using System.Diagnostics;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Top;

/// <summary><c>swarm top</c>: the swarm on a terminal's screen; with a container, Docker's command of that name.</summary>
internal static class TopCommand
{
    public static Command Command => new()
    {
        Use = "top [CONTAINER [ps OPTIONS]]",
        Arguments = ArgumentCount.Any,
        Short = "Watch the swarm live, or display the running processes of a container",
        Long = "Watch the swarm live, or display the running processes of a container\n\n"
            + "Without a container: the swarm's services, nodes and tasks, live, those in trouble first.\n"
            + "1, 2, 3 and tab choose the list, the arrows a row; the last line names the other keys.",
        Interspersed = false,
        Complete = ContainerCommands.ContainerNames,
        Run = invocation => invocation.Args.Count > 0 ? ContainerWatch.Top.Run!(invocation) : Watch(invocation.Context),
    };

    private static int Watch(CliContext context)
    {
        if (!context.InputIsTerminal || !context.OutputIsTerminal)
        {
            throw new CliException($"the live screen needs a terminal (ssh -t); without one, \"{context.ProgramName} why\" prints what is in trouble");
        }

        using var follower = new LiveFollower(context.Client);
        var screen = new TopScreen();
        while (NextCommand(context, follower, screen) is { } arguments)
        {
            Run(context, arguments);
        }

        return 0;
    }

    /// <summary>Shows the screen until a key asks for a command; null at its end.</summary>
    private static string[]? NextCommand(CliContext context, LiveFollower follower, TopScreen screen)
    {
        using var terminal = new TopTerminal(context.OpenOutput(false));
        (LiveSwarm, (int, int))? drawn = null;
        while (!screen.HasEnded)
        {
            var (swarm, size) = (follower.Swarm, TopTerminal.Size);
            if (!ReferenceEquals(drawn?.Item1, swarm) || drawn?.Item2 != size)
            {
                screen.Show(swarm, context.Time.GetUtcNow());
                terminal.Draw(new TopPicture(screen, swarm, size.Height).Lines(size.Width, string.IsNullOrEmpty(context.Environment("NO_COLOR"))), size);
                drawn = (swarm, size);
            }

            foreach (var key in TopKeys.Of(TopTerminal.Read()))
            {
                if (screen.Press(key, size.Height - TopPicture.Frame) is { } arguments)
                {
                    return arguments;
                }

                screen.Show(swarm, context.Time.GetUtcNow());
                drawn = null;
            }
        }

        return null;
    }

    /// <summary>In a process of its own, which Ctrl-C ends, with this one's choice of engine.</summary>
    private static void Run(CliContext context, string[] arguments)
    {
        var own = Environment.GetCommandLineArgs();
        using var interrupted = new CancellationTokenSource();
        using var caught = context.CatchInterrupt(interrupted);
        context.Error.WriteLine($"$ {context.ProgramName} {string.Join(' ', arguments)}");
        using var command = Programs.Start(
            new ProcessStartInfo(Environment.ProcessPath!, [.. own[1..Array.LastIndexOf(own, "top")], .. arguments]));
        command.WaitForExit();
        using var mode = TerminalMode.Raw();
        context.Error.Write("\r\nAny key leads back.\r\n");
        while (!interrupted.IsCancellationRequested && TopTerminal.Read().Length == 0)
        {
        }
    }
}
