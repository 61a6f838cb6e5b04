using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Specs;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project exec</c> and <c>project cp</c>: they find a service's tasks for <c>exec</c> and <c>cp</c>.</summary>
internal static class ProjectExec
{
    public static Command Exec =>
        ProjectVerb.Make("exec [OPTIONS] SERVICE COMMAND [ARG...]", "Execute a command in a running task", ExecFlags, RunExec)
            with
        { Interspersed = false };

    public static Command Copy =>
        ProjectVerb.Make("cp [OPTIONS] SOURCE TARGET", "Copy files between SERVICE:PATH and this machine", CopyFlags, RunCopy)
            with
        { Complete = context => ProjectVerb.ServicesHere(context).Select(key => key + ":") };

    /// <summary>The flags that <c>exec</c> shares with <c>run</c>.</summary>
    public static void ProcessFlags(FlagSet flags)
    {
        flags.Bool("detach", "d", "Run the command in the background");
        flags.AddList("env,e", "Set an environment variable", FlagChecks.Environment);
        flags.Bool("interactive", "i", "Pass standard input on (default true)", @default: true);
        flags.Bool("no-tty", "T", "Allocate no terminal (default: one if input and output are terminals)");
        flags.Add(new Flag("no-TTY", "", FlagKind.Bool, "", "") { Hidden = true });
        flags.Add(new Flag("tty", "t", FlagKind.Bool, "", "") { Hidden = true });
        flags.AddText("user,u", "Run as this user");
        flags.AddText("workdir,w", "Working directory of the command");
    }

    public static bool WantsTerminal(Invocation invocation) => Array.Find(["no-tty", "no-TTY"], invocation.Flags.Changed) is { } flag
        ? !invocation.Flags.IsSet(flag)
        : invocation.Context is { InputIsTerminal: true, OutputIsTerminal: true };

    private static void ExecFlags(FlagSet flags)
    {
        ProcessFlags(flags);
        flags.AddInt("index", "Use this replica (default: the first)");
        flags.Bool("privileged", "", "Give extended privileges to the command");
    }

    private static void CopyFlags(FlagSet flags)
    {
        ContainerFlags.Copy(flags);
        flags.Bool("all", "", "Also copy into the service's one-off commands");
        flags.AddInt("index", "Use this replica (default: copy from the first, and into all)");
    }

    private static int RunExec(Invocation invocation)
    {
        var (flags, key) = (invocation.Flags, invocation.Args[0]);
        var project = DeployedProject.Open(invocation, [key]);
        var task = TasksOf(project, key, flags.Int("index"), withOneOffs: true).Find(IsRunning) ?? throw NotRunning(project, key, flags);
        var variables = ProjectVerb.Variables(
            flags.List("env"), project.Files is { } files ? files.GetVariable : invocation.Context.Environment);
        return ContainerExec.Run(invocation.Calling(ContainerFlags.Exec,
        [
            $"--interactive={flags.IsSet("interactive")}", $"--tty={WantsTerminal(invocation)}",
            .. flags.Repeat("detach", "privileged", "user", "workdir"), .. variables.Select(one => $"--env={one.Name}={one.Value}"),
            task.ID, .. invocation.Args.Skip(1),
        ]));
    }

    private static int RunCopy(Invocation invocation)
    {
        var flags = invocation.Flags;
        var (source, target) = (CopyPath.Parse(invocation.Args[0]), CopyPath.Parse(invocation.Args[1]));
        if ((source.Container is null) == (target.Container is null))
        {
            throw new CliException("cp copies between a service and this machine: write exactly one side as SERVICE:PATH");
        }

        var key = (source.Container ?? target.Container)!;
        var project = DeployedProject.Open(invocation, [key], onlyReads: source.Container is not null);
        var tasks = TasksOf(project, key, flags.Int("index"), flags.IsSet("all"));

        // The next task of a stopped service may start on another node, which would lose the copy.
        var chosen = source.Container is null ? tasks.FindAll(IsRunning) : [.. tasks.OrderByDescending(IsRunning).Take(1)];
        if (chosen.Count == 0)
        {
            throw NotRunning(project, key, flags);
        }

        if (source is { Container: null, Path: "-" } && chosen.Count > 1)
        {
            throw new CliException($"standard input can be copied only once, and {key} has {chosen.Count} tasks: choose one with --index");
        }

        List<string> errors = [];
        foreach (var task in chosen)
        {
            if (ContainerCopy.CopyAll(invocation with { Args = [Spell(source, task), Spell(target, task)] }) is { } error)
            {
                errors.Add(error);
            }
        }

        return errors.Count == 0 ? 0 : throw new CliException(string.Join('\n', errors.Distinct()));

        static string Spell(CopyPath side, TaskResponse task) => side.Container is null ? side.Path : $"{task.ID}:{side.Path}";
    }

    private static bool IsRunning(TaskResponse task) => ProjectService.HasProcess(task) && TaskState.IsWanted(task);

    /// <summary>A task of each replica, and then those of the one-off commands, which have no index.</summary>
    private static List<TaskResponse> TasksOf(DeployedProject project, string key, long index, bool withOneOffs) =>
    [
        .. from service in project.WithOneOffs(key)
           where !service.IsOneOff || (withOneOffs && index == 0)
           orderby service.IsOneOff
           from task in service.Slots.Select(ProjectService.CurrentOf)
           where index == 0 || service.IndexOf(task) == index
           select task,
    ];

    private static CliException NotRunning(DeployedProject project, string key, FlagSet flags)
    {
        var replica = flags.Int("index") != 0 ? $" container #{flags.Int("index")}" : "";
        var remedy = project.Select([key]) is [var service] ? $"see `swarm why {service.Name}`" : $"run `swarm project up -d {key}`";
        return new($"service \"{key}\" is not running{replica}: {remedy}");
    }
}
