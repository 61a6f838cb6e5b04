using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Features.Stopping;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The services that a command has stopped. It prints nothing to standard output, which may carry the archive.</summary>
internal sealed class PausedServices(Invocation invocation)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    private readonly CliContext _context = invocation.Context;
    private readonly List<string> _stopped = [];

    public IReadOnlyList<string> Names => _stopped;

    /// <summary>Returns when the services have no task on a node that is up.</summary>
    public void Stop(List<string> names, Interruption interruption)
    {
        foreach (var name in names)
        {
            var service = ServiceCommands.Get(_context.Client, name);
            if (service.Text("Spec", "Labels", KnownLabels.Stopped.Name) != "true")
            {
                _context.Error.WriteLine($"Stopping {name}");
                _stopped.Add(name);
                // The answer's warnings are about the service, and not about this pause.
                ServiceCommands.Send(_context.Client, service, spec => spec.Labels![KnownLabels.Stopped.Name] = "true");
            }
        }

        _context.Flush();
        interruption.Allow(() =>
        {
            while (names.Exists(HasTasks))
            {
                Thread.Sleep(s_interval);
            }
        });
    }

    /// <summary>Starts those that were running. It prints nothing first, because the terminal may be gone.</summary>
    public void Resume()
    {
        List<string> failures = [];
        foreach (var name in _stopped)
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

        _stopped.Clear();
        if (failures.Count > 0)
        {
            throw new CliException(string.Join('\n', failures));
        }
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
