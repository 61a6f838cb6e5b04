using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.StackBackups;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Features.Stopping;

/// <summary><c>swarm service stop</c>, <c>start</c> and <c>restart</c>: updates that any client could send.</summary>
internal sealed class StoppingCommands : CliFeature
{
    private const string Label = "swarmnet.stopped";

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    protected override Command Amend(string path, Command command) => path != "service" ? command : command.With(
        Make("restart", "Replace the tasks of one or more services by a rolling update", Restart),
        Make("start", "Start one or more stopped services", Start),
        Make("stop", "Stop the tasks of one or more services, and keep their scale", Stop));

    private static Command Make(string name, string summary, Func<Invocation, int> run) => new()
    {
        Use = $"{name} [OPTIONS] SERVICE [SERVICE...]",
        Short = summary,
        Flags = Commands.Flags.ServiceFlags.Rollback,
        Complete = ServiceCommands.ServiceNames,
        Example = $"{{0}} service {name} web api",
        Run = run,
    };

    // One that is not stopped gets no update, which would run a job again.
    public static void Start(Invocation invocation, Json service)
    {
        if (SpecParts.IsStopped(service.Read<EngineService>().Spec))
        {
            ServiceCommands.Change(invocation, service, spec => spec.Labels!.Remove(Label));
        }
    }

    public static void Stop(Invocation invocation, Json stored)
    {
        var service = stored.Read<EngineService>();
        if (!SpecParts.IsStopped(service.Spec))
        {
            ServiceCommands.Change(invocation, stored, spec => (spec.Labels ??= new Dictionary<string, string>())[Label] = "true");
        }
        else if (service.Labels.ValueOf(StackLabels.Namespace) is { Length: > 0 } stack
            && KeptStops.Ask(invocation.Context, stack).Paused.Contains(service.Name))
        {
            invocation.Context.Client.Call(BackupCalls.KeepStopped, new(stack, service.Name));
        }
    }

    public static void Restart(Invocation invocation, Json service) => ServiceCommands.Change(invocation, service, spec =>
    {
        spec.Labels?.Remove(Label);
        spec.TaskTemplate!.ForceUpdate++;
    });

    private static int Stop(Invocation invocation) => ChangeAll(invocation, WaitUntilStopped, service => Stop(invocation, service));

    private static int Start(Invocation invocation) => ChangeAll(invocation, WaitUntilRunning, service => Start(invocation, service));

    /// <summary>One service after the other, so that they are not all short of a task at once.</summary>
    private static int Restart(Invocation invocation)
    {
        var isWaiting = !invocation.Flags.IsSet("detach");
        return Each.Run(invocation, name =>
        {
            Restart(invocation, ServiceCommands.Get(invocation.Context.Client, name));
            invocation.Out.WriteLine(name);
            if (isWaiting)
            {
                WaitUntilRunning(invocation, name);
                if (ServiceCommands.Read(invocation.Context.Client, name).UpdateState == "rollback_completed")
                {
                    throw new CliException($"{name}: the restart was rolled back: see `{invocation.Context.ProgramName} why {name}`");
                }
            }

            return null;
        });
    }

    /// <summary>All are changed before any is waited for: one may depend on another.</summary>
    private static int ChangeAll(Invocation invocation, Action<Invocation, string> wait, Action<Json> change)
    {
        // A name that is wrong changes none of them.
        var services = invocation.Args.Select(name => (Name: name, Service: ServiceCommands.Get(invocation.Context.Client, name)))
            .DistinctBy(named => named.Service.Read<EngineService>().ID).ToList();
        foreach (var (name, service) in services)
        {
            change(service);
            invocation.Out.WriteLine(name);
        }

        foreach (var (name, _) in invocation.Flags.IsSet("detach") ? [] : services)
        {
            wait(invocation, name);
        }

        return 0;
    }

    private static void WaitUntilRunning(Invocation invocation, string name) => ServiceProgress.Wait(invocation.Context, name, invocation.Flags.IsSet("quiet"));

    /// <summary>Tasks on nodes that are down are not waited for: they are stopped when those return.</summary>
    private static void WaitUntilStopped(Invocation invocation, string name)
    {
        var client = invocation.Context.Client;
        var display = new ProgressDisplay(invocation.Context, invocation.Flags.IsGiven("quiet"));
        for (var shown = -1; ; Thread.Sleep(s_interval))
        {
            var service = ServiceCommands.Read(client, name);
            if (!SpecParts.IsStopped(service.Spec))
            {
                throw new CliException($"{name} was started again meanwhile");
            }

            // A task that has just been made may have no node yet.
            var up = client.GetAll<EngineNode>("/nodes").Where(node => node.State != "down").Select(node => node.ID).ToHashSet();
            var left = client.TasksOf(service.ID).Count(task =>
                TaskState.Actual(task) is > 0 and <= TaskState.Running && (task.NodeId.Length == 0 || up.Contains(task.NodeId)));
            if (left != shown)
            {
                shown = left;
                display.Show(name, left == 0 ? "stopped" : $"stopping, tasks left: {left}");
                display.Flush();
            }

            if (left == 0)
            {
                return;
            }
        }
    }
}
