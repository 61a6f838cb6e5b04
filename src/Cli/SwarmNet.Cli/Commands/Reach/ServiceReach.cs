using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;

namespace SwarmNet.Cli.Commands.Reach;

/// <summary><c>service exec</c> and <c>service stats</c>: a service's containers, wherever they run.</summary>
internal static class ServiceReach
{
    public static Command Exec => new()
    {
        Use = "exec [OPTIONS] SERVICE [--] COMMAND [ARG...]",
        Short = "Execute a command in a running task of a service",
        Long = "Execute a command in a running task of a service\n\nOn a terminal -it is the default, unless one of -i, -t and -d is given.",
        Example = "{0} service exec web -- sh\n{0} service exec --slot 2 web -- cat /etc/hosts",
        Interspersed = false,
        Flags = flags =>
        {
            ContainerFlags.Exec(flags);
            flags.AddText("node", "Use a task on this node");
            flags.AddUInt("slot", "Use the task in this slot (default the lowest)");
        },
        Run = RunInTask,
        Complete = ServiceCommands.ServiceNames,
    };

    public static Command Stats => new()
    {
        Use = "stats [OPTIONS] SERVICE",
        Short = "Display the resource usage of the tasks of a service",
        Example = "{0} service stats --no-stream web",
        Flags = ContainerFlags.StatsOutput,
        Run = ContainerWatch.ShowServiceStats,
        Complete = ServiceCommands.ServiceNames,
    };

    private static int RunInTask(Invocation invocation)
    {
        var (flags, context, service) = (invocation.Flags, invocation.Context, invocation.Args[0]);
        var command = invocation.Args.Skip(invocation.Args[1] == "--" ? 2 : 1).ToList();
        if (command.Count == 0 || command[0].StartsWith('-'))
        {
            throw new CliException($"options stand before the service, and a command after it: {invocation.UseLine}");
        }

        var filters = new Filters().Add("service", service);
        if (flags.Changed("node"))
        {
            filters.Add("node", flags.Text("node"));
        }

        // A job's tasks are wanted to complete. A task is starting until its health check passes, and a healthy one is preferred.
        var task = context.Client.GetAll<TaskResponse>(filters.AppendTo("/tasks"))
            .Where(task => task.State is "starting" or "running" && task.Desired is "running" or "complete")
            .Where(task => !flags.Changed("slot") || (ulong)task.SlotNumber == flags.UInt("slot"))
            .OrderBy(task => task.State != "running").ThenBy(task => task.SlotNumber)
            .Select(task => task.ID).FirstOrDefault()
            ?? throw new CliException($"service {service} has no running task{(flags.ChangedAny("slot", "node") ? " there" : "")}: see '{context.ProgramName} service ps {service}'");
        if (context is { InputIsTerminal: true, OutputIsTerminal: true } && !flags.ChangedAny("interactive", "tty", "detach"))
        {
            flags.Parse(["-it"], interspersed: false);
        }

        return ContainerExec.Run(invocation with { Args = [task, .. command] });
    }
}
