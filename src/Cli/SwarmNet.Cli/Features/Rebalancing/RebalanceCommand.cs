using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Features.Rebalancing;

namespace SwarmNet.Cli.Features.Rebalancing;

/// <summary><c>swarm service rebalance</c>: not Docker's.</summary>
internal static class RebalanceCommand
{
    private const string EvenFlag = "even-nodes";

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    public static Command Command => new()
    {
        Use = "rebalance [OPTIONS] [SERVICE...]",
        Short = "Move running tasks to where the scheduler would place them now",
        Long = "Move running tasks to where the scheduler would place them now: one task of a service at a time, the new one first.\n"
            + "Without a name, it covers all services except those with local volumes or bind mounts, whose data would stay behind.",
        Example = "{0} service rebalance --dry-run\n{0} service rebalance web\n{0} service rebalance --even-nodes",
        Flags = flags =>
        {
            flags.Bool("detach", "d", "Exit immediately instead of waiting for the moves");
            flags.Bool("dry-run", "", "Print the moves, and make none");
            flags.Bool(EvenFlag, "", "Also move tasks from nodes with many tasks of any service to nodes with few");
        },
        Complete = ServiceCommands.ServiceNames,
        Run = Run,
    };

    private static int Run(Invocation invocation)
    {
        var (client, isDry, areNamed) = (invocation.Context.Client, invocation.Flags.IsSet("dry-run"), invocation.Args.Count > 0);
        var evens = invocation.Flags.IsSet(EvenFlag);
        var plan = Plan(invocation, evens);
        foreach (var service in plan)
        {
            foreach (var move in isDry ? service.Moves : [])
            {
                invocation.Out.WriteLine($"{move.Task}: {move.From} -> {move.To}");
            }

            service.Notes.ForEach(note => invocation.Error.WriteLine($"{service.Name}: {note}"));
        }

        var wanted = plan.FindAll(service => service.Worthwhile);
        if (wanted.Count == 0)
        {
            invocation.Error.WriteLine("nothing to move");
            if (!evens && Plan(invocation, evens: true).Sum(service => service.Moves.Count) is > 0 and var moves)
            {
                invocation.Error.WriteLine($"The nodes have unequal numbers of tasks; --{EvenFlag} would move {moves} of them.");
            }
        }

        List<string> errors = [];
        List<ServiceMoves> begun = [];
        foreach (var service in isDry ? [] : wanted)
        {
            Try(service, errors, () =>
            {
                client.Call(RebalanceCalls.Start, new(service.ID, areNamed, evens));
                begun.Add(service);
            });
        }

        if (invocation.Flags.IsSet("detach"))
        {
            begun.ForEach(service => invocation.Out.WriteLine(service.Name));
        }
        else
        {
            Wait(invocation.Context, begun, errors);
        }

        return errors.Count == 0 ? 0 : throw new CliException(string.Join('\n', errors));
    }

    private static List<ServiceMoves> Plan(Invocation invocation, bool evens) =>
        invocation.Context.Client.Call(RebalanceCalls.Forecast, new([.. invocation.Args], evens));

    private static void Wait(CliContext context, List<ServiceMoves> services, List<string> errors)
    {
        using var interrupt = new CancellationTokenSource();
        using var registration = context.CatchInterrupt(interrupt);
        Dictionary<string, string> told = [];
        while (true)
        {
            services.RemoveAll(service =>
            {
                RebalanceProgress? status = null;
                Try(service, errors, () => status = context.Client.Call(RebalanceCalls.Show, service.ID));
                var (name, message) = (service.Name, status?.Message ?? "");
                if (status?.State == "stopped")
                {
                    errors.Add($"{name}: rebalancing has stopped: {message}");
                }
                else if (status is not null && told.GetValueOrDefault(name) != message)
                {
                    context.Out.WriteLine($"{name}: {told[name] = message}");
                }

                return status?.State != "running";
            });
            context.Flush();
            if (services.Count == 0)
            {
                return;
            }

            if (interrupt.Token.WaitHandle.WaitOne(s_interval))
            {
                context.Out.WriteLine(
                    $"Operation continuing in background.\nUse `{context.ProgramName} why {services[0].Name}` to check progress.");
                return;
            }
        }
    }

    /// <summary>A refusal for one service does not end it for the others.</summary>
    private static void Try(ServiceMoves service, List<string> errors, Action ask)
    {
        try
        {
            ask();
        }
        catch (EngineException error)
        {
            errors.Add($"{service.Name}: {CommandRunner.Describe(error)}");
        }
    }
}
