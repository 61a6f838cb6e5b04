using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Features.Stopping;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The services that a command has stopped. It prints nothing to standard output, which may carry the archive.</summary>
internal sealed class PausedServices(Invocation invocation, string stack, string purpose)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    private readonly CliContext _context = invocation.Context;
    private readonly List<string> _stopped = [];

    // Null while only this command knows what to start again.
    private PauseLease? _lease;

    public IReadOnlyList<string> Names => _stopped;

    /// <summary>Returns when the services have no task on a node that is up.</summary>
    public void Stop(List<string> names, Interruption interruption)
    {
        if (names.Count > 0 && ManagerLevels.AllHave(_context.Client, Protocol.FeatureLevel.Pauses))
        {
            _lease = new(_context, stack, interruption);
            _stopped.AddRange(_lease.Begin(new(purpose, names)));
        }
        else
        {
            names.ForEach(StopWithoutLease);
        }

        _stopped.ForEach(name => _context.Error.WriteLine($"Stopping {name}"));
        _context.Flush();
        interruption.Allow(() =>
        {
            while (names.Exists(HasTasks))
            {
                Thread.Sleep(s_interval);
            }
        });
    }

    /// <inheritdoc cref="PauseLease.Confirm"/>
    public void Confirm() => _lease?.Confirm();

    /// <summary>From now on the services stay stopped if this command vanishes, because their volumes may be half replaced.</summary>
    public void KeepStopped()
    {
        if (_lease is not { } lease)
        {
            return;
        }

        lease.Confirm();
        _lease = null;
        lease.End(keepsStopped: true);
        if (_stopped.Find(HasTasks) is { } running)
        {
            throw new CliException($"{running} has a task again: try again");
        }
    }

    /// <summary>Starts those that were running. It prints nothing first, because the terminal may be gone.</summary>
    public void Resume()
    {
        if (_lease is not null)
        {
            EndLease(_lease);
            return;
        }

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

    private void EndLease(PauseLease lease)
    {
        try
        {
            lease.End(keepsStopped: false);
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            throw new CliException($"services of {stack} may still be paused ({error.Message}). The leader starts them: see `swarm why`");
        }
    }

    private void StopWithoutLease(string name)
    {
        var service = ServiceCommands.Get(_context.Client, name);
        if (!StoppingCommands.IsStopped(service))
        {
            _stopped.Add(name);

            // The answer's warnings are about the service, and not about this pause.
            ServiceCommands.Send(_context.Client, service, spec => spec.Labels![KnownLabels.Stopped.Name] = "true");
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
