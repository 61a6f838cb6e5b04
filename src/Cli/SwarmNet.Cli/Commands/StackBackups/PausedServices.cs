using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The one way to stop services, work on their volumes, and start them again. It prints nothing to standard output.</summary>
internal sealed class PausedServices(CliContext context, string stack, string purpose, Interruption interruption)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    public PauseLease Lease { get; } = new(context, stack, interruption);

    /// <summary>The services that were running.</summary>
    public List<string> Names { get; } = [];

    /// <summary>The services start again in any case, unless the work has handed the pause over to a deployment or a restore.</summary>
    /// <param name="choose">Gives the services and volumes, once no other command has a pause.</param>
    /// <param name="work">Runs when the services have no task on a node that is up.</param>
    public void Run(Func<PauseRequest> choose, Action work)
    {
        try
        {
            Lease.Hold(new() { Purpose = purpose });
            Stop(choose() with { Purpose = purpose });
            work();
        }
        finally
        {
            // Nothing is printed first, because the terminal may be gone.
            Lease.End();
        }
    }

    private void Stop(PauseRequest request)
    {
        Names.AddRange(Lease.Hold(request));
        Names.ForEach(name => context.Error.WriteLine($"Stopping {name}"));
        foreach (var name in purpose == PauseRequest.ForBackup ? Names.FindAll(RunsOnce) : [])
        {
            context.Error.WriteLine($"warning: {name} had not finished, so it runs again from its start after the backup");
        }

        context.Flush();
        for (var hasTasks = true; hasTasks; Thread.Sleep(hasTasks ? s_interval : TimeSpan.Zero))
        {
            interruption.Allow(() => Failures.Retry(context, () => hasTasks = request.Services.Exists(HasTasks)));
        }
    }

    private bool RunsOnce(string name)
    {
        EngineService service = null!;
        Failures.Retry(context, () => service = ServiceCommands.Read(context.Client, name));
        var isScheduled = service.Labels.Keys.Any(label => label.EndsWith(".schedule", StringComparison.Ordinal));
        var isServer = service.Spec?.EndpointSpec?.Ports?.Count > 0;
        return !isScheduled && (service.IsJob || (service.Template.RestartPolicy?.Condition == "none" && !isServer));
    }

    private bool HasTasks(string name)
    {
        var service = ServiceCommands.Read(context.Client, name);
        if (!SpecParts.IsStopped(service.Spec))
        {
            throw new CliException($"another command has started {name} again");
        }

        var up = Convergence.NodesUp(context);
        return context.Client.TasksOf(service.ID)
            .Exists(task => TaskState.Actual(task) is > 0 and <= TaskState.Running && up.Contains(task.NodeId));
    }
}
