using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Waits until a service is what its spec says, showing how it gets there, then watches that it stays so.</summary>
internal sealed class ServiceProgress(CliContext context, ProgressDisplay display, string name)
{
    private const string RolledBack = "update rolled back";

    private readonly TaskLines _lines = new(display) { CountsCompleted = !context.IsDocker };
    private EngineService? _service;
    private TimeSpan _monitor = TimeSpan.FromSeconds(5);
    private long _convergedAt;
    private bool _converged;
    private bool _rollback;
    private string? _rollbackMessage;
    private string? _heldFor;

    public static int Wait(CliContext context, string service, bool quiet)
    {
        Follow(context, service, quiet);
        return 0;
    }

    /// <summary>For a command that has given the service a new specification: it fails unless that one runs in the end.</summary>
    public static int WaitForChange(CliContext context, string name, bool quiet)
    {
        var progress = Follow(context, name, quiet);
        if (context.IsDocker)
        {
            return 0;
        }

        var service = progress._service;
        if (service.UpdateState.StartsWith("rollback", StringComparison.Ordinal))
        {
            throw progress.Explain(service.Name, RollbackText(service), goesOn: service.UpdateState != "rollback_completed");
        }

        ImageCopyProgress.Wait(context, [service?.Spec ?? new()]);
        if (service?.Spec?.EndpointSpec?.Ports is { Count: > 0 })
        {
            ClosedPortWarnings.Write(context, new(Service: service.ID));
        }

        return 0;
    }

    /// <summary>A completed rollback names its cause only if a job was that cause.</summary>
    public static string RollbackText(EngineService? service) =>
        service.UpdateMessage is var text && text.StartsWith(RolledBack, StringComparison.Ordinal) ? text : RolledBack;

    /// <summary>What the leader says while no node can take the next task of an update; null at other times.</summary>
    public static string? UnplacedText(EngineService? service) =>
        service.UpdateMessage is var text && text.StartsWith("waiting for a node", StringComparison.Ordinal)
            ? text
            : null;

    private static ServiceProgress Follow(CliContext context, string service, bool quiet)
    {
        var display = new ProgressDisplay(context, quiet);
        var progress = new ServiceProgress(context, display, service);
        var isOver = Convergence.Wait(context, progress.Step);
        var goesOn = $"Operation continuing in background.\nUse `{context.ProgramName} service ps {service}` to check progress.";
        if (!isOver && context.IsDocker && !progress._converged)
        {
            display.Message(goesOn);
        }

        display.Flush();
        return isOver || context.IsDocker ? progress : throw new CliException(goesOn, 130);
    }

    /// <summary>True when there is nothing more to wait for.</summary>
    private bool Step()
    {
        var service = _service = ServiceCommands.Read(context.Client, name);
        var config = service.Spec?.UpdateConfig;
        _monitor = config?.Monitor is { Ticks: not 0 } monitor ? monitor : _monitor;
        var (state, message) = (service.UpdateState, service.UpdateMessage);
        var isUpdating = state is "updating" or "rollback_started";

        // An update that tolerates failures completes whatever became of its tasks.
        var isUnchecked = !context.IsDocker && message == "update completed"
            && config is { FailureAction: "continue" } or { MaxFailureRatio: not 0 };
        if (IsUpdateOver(state, message) && !isUnchecked)
        {
            return true;
        }

        if (state == "updating" && !context.IsDocker && ServiceDependency.FromReason(message) is { } job)
        {
            if (message != _heldFor)
            {
                display.Show("update", _heldFor = message);
            }

            return message == job.Reason() ? false : throw Explain(service.Name, $"its update is {message}");
        }

        if (UnplacedText(service) is { } unplaced && unplaced != _heldFor)
        {
            display.Show("update", _heldFor = unplaced);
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

        var tasks = context.Client.GetAll<TaskResponse>(
            new Filters().Add("service", service.ID).Add("_up-to-date", "true").AppendTo("/tasks"));
        var wasConverged = _converged;
        _converged = _lines.Update(service, tasks, Convergence.NodesUp(context), _rollback, context.Time.GetUtcNow());

        // Docker's CLI waits for ever. An update has its own failure action.
        if (!_converged && !isUpdating && !context.IsDocker && _lines.Failure is { } failure)
        {
            throw Explain(service.Name, failure);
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

    private CliException Explain(string service, string failure, bool goesOn = true) => new(string.Join(
        '\n',
        [
            $"service {service} did not converge: {failure}",
            .. ReasonText.OfService(context.Client, service).SelectMany(reason => ReasonText.Lines(reason, context.Client))
                .Select(line => "  " + line),
            $"{(goesOn ? "The swarm goes on with the service: see" : "See")} `{context.ProgramName} service ps --no-trunc {service}`.",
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
