using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Features.Stopping;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Deployments;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The one way to stop services, work on their volumes, and start them again. It prints nothing to standard output.</summary>
internal sealed class PausedServices(Invocation invocation, string stack, string purpose, Interruption interruption)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    private readonly CliContext _context = invocation.Context;

    /// <summary>Null under an earlier leader. Only this command then knows what to start again.</summary>
    public PauseLease? Lease { get; } = ManagerLevels.AllHave(invocation.Context.Client, Protocol.FeatureLevel.Pauses)
        ? new(invocation.Context, stack, interruption)
        : null;

    /// <summary>The services that were running.</summary>
    public List<string> Names { get; } = [];

    /// <summary>Under an earlier leader: the work has got so far that the services must not start as they were.</summary>
    public bool StayStopped { get; set; }

    /// <summary>The services start again in any case, unless the work has handed the pause over to a deployment or a restore.</summary>
    /// <param name="choose">Gives the services and volumes, once no other command has a pause.</param>
    /// <param name="work">Runs when the services have no task on a node that is up.</param>
    public void Run(Func<PauseRequest> choose, Action work)
    {
        try
        {
            Lease?.Hold(new() { Purpose = purpose });
            Stop(choose() with { Purpose = purpose });
            work();
        }
        finally
        {
            Resume();
        }
    }

    private void Stop(PauseRequest request)
    {
        if (Lease is null)
        {
            request.Services.ForEach(StopWithoutLease);
        }
        else
        {
            Names.AddRange(Lease.Hold(request));
        }

        Names.ForEach(name => _context.Error.WriteLine($"Stopping {name}"));
        foreach (var name in purpose == PauseRequest.ForBackup ? Names.FindAll(RunsOnce) : [])
        {
            _context.Error.WriteLine($"warning: {name} had not finished, so it runs again from its start after the backup");
        }

        _context.Flush();
        for (var hasTasks = true; hasTasks; Thread.Sleep(hasTasks ? s_interval : TimeSpan.Zero))
        {
            interruption.Allow(() => Failures.Retry(_context, () => hasTasks = request.Services.Exists(HasTasks)));
        }
    }

    /// <summary>It prints nothing first, because the terminal may be gone.</summary>
    private void Resume()
    {
        Lease?.End();
        List<string> failures = [];
        foreach (var name in Lease is null && !StayStopped ? Names : [])
        {
            try
            {
                Failures.Retry(_context, () => StoppingCommands.Start(invocation, ServiceCommands.Get(_context.Client, name)));
            }
            catch (Exception error) when (Failures.IsExpected(error))
            {
                failures.Add($"{name} is still stopped ({error.Message}): run `swarm service start {name}`");
            }
        }

        if (failures.Count > 0)
        {
            throw new CliException(string.Join('\n', failures));
        }
    }

    private void StopWithoutLease(string name)
    {
        var service = ServiceCommands.Get(_context.Client, name);
        if (!StoppingCommands.IsStopped(service))
        {
            Names.Add(name);

            // The answer's warnings are about the service, and not about this pause.
            ServiceCommands.Send(_context.Client, service, spec => spec.Labels![KnownLabels.Stopped.Name] = "true");
        }
    }

    private bool RunsOnce(string name)
    {
        var spec = Json.Absent;
        Failures.Retry(_context, () => spec = ServiceCommands.Get(_context.Client, name).At("Spec"));
        var isJob = spec.At("Mode", "ReplicatedJob").Exists || spec.At("Mode", "GlobalJob").Exists;
        var isScheduled = spec.Properties("Labels").Exists(label => label.Name.EndsWith(".schedule", StringComparison.Ordinal));
        var isServer = spec.Items("EndpointSpec", "Ports").Count > 0;
        return !isScheduled && (isJob || (spec.Text("TaskTemplate", "RestartPolicy", "Condition") == "none" && !isServer));
    }

    private bool HasTasks(string name)
    {
        var service = ServiceCommands.Get(_context.Client, name);
        if (service.Text("Spec", "Labels", KnownLabels.Stopped.Name) != "true")
        {
            throw new CliException($"another command has started {name} again");
        }

        var up = Convergence.NodesUp(_context);
        return _context.Client.Get(new Filters().Add("service", service.Text("ID")).AppendTo("/tasks")).Items()
            .Exists(task => TaskState.Actual(task) is > 0 and <= TaskState.Running && up.Contains(task.Text("NodeID")));
    }
}
