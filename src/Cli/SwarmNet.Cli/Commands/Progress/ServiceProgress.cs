using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Why;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Waits until a service is what its spec says, showing how it gets there, then watches that it stays so.</summary>
internal sealed class ServiceProgress(CliContext context, ProgressDisplay display, string name)
{
    private readonly TaskLines _lines = new(display);
    private TimeSpan _monitor = TimeSpan.FromSeconds(5);
    private long _convergedAt;
    private bool _converged;
    private bool _rollback;
    private string? _rollbackMessage;

    public static int Wait(CliContext context, string service, bool quiet)
    {
        var display = new ProgressDisplay(context, quiet);
        var progress = new ServiceProgress(context, display, service);
        if (!Convergence.Wait(context, progress.Step) && !progress._converged)
        {
            display.Message($"Operation continuing in background.\nUse `{context.ProgramName} service ps {service}` to check progress.");
        }

        display.Flush();
        return 0;
    }

    /// <summary>True when there is nothing more to wait for.</summary>
    private bool Step()
    {
        var service = ServiceCommands.Get(context.Client, name);
        _monitor = service.Number("Spec", "UpdateConfig", "Monitor") is not 0 and var monitor
            ? TimeSpan.FromTicks(monitor / 100) : _monitor;
        if (IsUpdateOver(service.Text("UpdateStatus", "State"), service.Text("UpdateStatus", "Message")))
        {
            return true;
        }

        if (_converged && context.Time.GetElapsedTime(_convergedAt) >= _monitor)
        {
            Show($"Service {name} converged");
            if (_rollbackMessage is not null)
            {
                display.Message($"rollback: {_rollbackMessage}");
            }

            return true;
        }

        var tasks = context.Client.Get(new Filters().Add("service", service.Text("ID")).Add("_up-to-date", "true").AppendTo("/tasks"))
            .Items();
        var wasConverged = _converged;
        _converged = _lines.Update(service, tasks, Convergence.NodesUp(context), _rollback, context.Time.GetUtcNow());

        // Docker's CLI waits for ever. An update has its own failure action.
        var isUpdating = service.Text("UpdateStatus", "State") is "updating" or "rollback_started";
        if (!_converged && !isUpdating && !context.IsDocker && _lines.Failure is { } failure)
        {
            throw Explain(service.Text("Spec", "Name"), failure);
        }

        if (_converged && _lines.IsJob)
        {
            display.Message("job complete");
            return true;
        }

        if (_converged)
        {
            _convergedAt = wasConverged ? _convergedAt : context.Time.GetTimestamp();
            if (_monitor - context.Time.GetElapsedTime(_convergedAt) is { Ticks: >= 0 } left)
            {
                Show($"Waiting {Math.Max(1, (long)Math.Ceiling(left.TotalSeconds))} seconds to verify that tasks are stable...");
            }
        }
        else if (wasConverged)
        {
            Show("Detected task failure");
        }

        return false;

        void Show(string text) => display.Show("verify", text);
    }

    private CliException Explain(string service, string failure) => new(string.Join(
        '\n',
        [
            $"service {service} did not converge: {failure}",
            .. ReasonText.OfService(context.Client, service).SelectMany(reason => ReasonText.Lines(reason, context.Client))
                .Select(line => "  " + line),
            $"The swarm goes on with the service: see `{context.ProgramName} service ps --no-trunc {service}`.",
        ]));

    private bool IsUpdateOver(string state, string message)
    {
        switch (state)
        {
            case "paused" or "rollback_paused":
                throw new CliException($"service {(state == "paused" ? "update" : "rollback")} paused: {message}");
            case "rollback_started" when !_rollback && message.Length > 0:
                display.Show("rollback", message);
                break;
            case "rollback_completed" when !_converged:
                _rollbackMessage = message;
                break;
        }

        _rollback = state is "rollback_started" or "rollback_completed" || (_rollback && state != "updating");
        return state == "completed" && !_converged;
    }
}
