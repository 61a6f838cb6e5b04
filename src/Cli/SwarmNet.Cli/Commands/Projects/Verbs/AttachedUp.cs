using System.Runtime.InteropServices;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Specs;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>An <c>up</c> that follows the logs until its services have exited, and stops them when it is interrupted.</summary>
internal sealed class AttachedUp(Invocation invocation, LocalProject files, ProjectUp up, ProjectStop stop)
{
    private const int Interrupted = 130;

    private readonly FlagSet _flags = invocation.Flags;
    private readonly DeployedProject _project = up.Deployed;
    private readonly ComposeWait _wait = new(up.Deployed);
    private readonly IReadOnlyList<string> _named = invocation.Args.Count > 0 ? invocation.Args : files.Files.SelectedServices;

    // The tasks whose exit was reported, or was before this command.
    private readonly HashSet<string> _ended = [];
    private readonly Dictionary<string, int> _exitCodes = [];
    private int? _abortCode;
    private bool _isDeployed;
    private volatile bool _hasBegun;
    private volatile bool _isInterrupted;

    private string? Decisive => _flags.Text("exit-code-from").OrNull();

    /// <summary>
    /// Leaves the command the time to stop a failed program before it runs again. The swarm's default delay replaces no task when stated.
    /// </summary>
    public static void DelayRestarts(IEnumerable<Docker.DotNet.Models.ServiceSpec> services)
    {
        foreach (var service in services)
        {
            service.TaskTemplate!.RestartPolicy?.Delay ??= TimeSpan.FromSeconds(5);
        }
    }

    public int Run()
    {
        var shown = Shown();
        using var printer = new LogPrinter(invocation, shown);
        var logs = new LogFollower(invocation.Context, printer);
        var earlier = _project.Services.SelectMany(service => service.Tasks).ToList();
        _ended.UnionWith(earlier.Where(task => !ProjectService.IsLive(task)).Select(task => task.ID));
        logs.SkipPast(earlier);

        // A service manager ends the command with SIGTERM.
        using var termination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => _isInterrupted = signal.Cancel = _hasBegun);
        _wait.Poll = Poll;
        try
        {
            up.Deploy(_wait, summarizes: false);
            _isDeployed = true;
            _isInterrupted |= !Convergence.Wait(invocation.Context, () => !Poll() || HaveEnded());
        }
        catch (CliException error) when (error.ExitCode == Interrupted && _hasBegun)
        {
            _isInterrupted = true;
        }

        if (_isInterrupted || _abortCode is not null)
        {
            invocation.Error.WriteLine(_isInterrupted ? "Stopping the services" : "Aborting on container exit");
            stop.Stop(_project.Select(_named));
        }

        logs.Finish(_project.Services.FindAll(service => shown.Contains(service.Key)));
        return _isInterrupted ? Interrupted : ExitCode();

        bool Poll()
        {
            _hasBegun = true;
            if (logs.TryRefresh(_project))
            {
                logs.Update(_project.Services.FindAll(service => shown.Contains(service.Key)));
                _project.Select([.. _named.Union(shown)]).ForEach(service => NoteExits(service, logs, printer));
            }

            // As under Compose, every service starts before an exit stops them.
            return !_isInterrupted && (_abortCode is null || !_isDeployed);
        }
    }

    private List<string> Shown()
    {
        var selected = files.Files.SelectedServices;
        if (_flags.List("attach").Concat(_flags.List("exit-code-from")).Except(selected).FirstOrDefault() is { } other)
        {
            throw new CliException($"no such service among those that this command starts: {other}");
        }

        var usual = (_flags.IsSet("attach-dependencies") ? selected : _named)
            .Where(key => files.Services.GetValueOrDefault(key)?.Attach != false);
        return [.. (_flags.Changed("attach") ? _flags.List("attach") : usual).Except(_flags.List("no-attach"))];
    }

    private bool HaveEnded() => _project.Select(_named).TrueForAll(service => !service.IsActive && !NewExits(service).Any());

    private IEnumerable<TaskResponse> NewExits(ProjectService service) =>
        service.Tasks.Where(task => TaskState.HasExited(task) && !_ended.Contains(task.ID));

    private void NoteExits(ProjectService service, LogFollower logs, LogPrinter printer)
    {
        foreach (var task in NewExits(service).Where(logs.IsPrinted).ToList())
        {
            var code = ProjectService.ExitCodeOf(task);
            _ended.Add(task.ID);
            _exitCodes.TryAdd(service.Key, code);
            printer.Status($"{service.LabelOf(task)} exited with code {code}");
            var aborts = _flags.IsSet("abort-on-container-failure") ? code != 0
                : _flags.IsSet("abort-on-container-exit") || Decisive is not null;
            if (aborts && _named.Contains(service.Key))
            {
                _abortCode ??= code;
            }
        }

        StopIfFailed(service);
    }

    /// <summary>The swarm would run a failed program again and again, so that the command would never end.</summary>
    private void StopIfFailed(ProjectService service)
    {
        var isInFirstRun = service.Slots.Exists(slot =>
            ProjectService.HasProcess(slot[^1]) && !(slot.Count > 1 && TaskState.HasExited(slot[^2])));
        var hasFailed = _exitCodes.GetValueOrDefault(service.Key) != 0 && !isInFirstRun;
        var goesOn = _isDeployed && _abortCode is null;
        if (goesOn && hasFailed && service is { IsStopped: false, IsActive: true } && !_wait.Restarts(service.Name))
        {
            stop.Stop([service]);
        }
    }

    private int ExitCode()
    {
        if (Decisive is not { } key)
        {
            return _abortCode ?? 0;
        }

        if (_exitCodes.TryGetValue(key, out var code))
        {
            return code;
        }

        var last = _project.Select([key]).SelectMany(service => service.Tasks).LastOrDefault(task => !_ended.Contains(task.ID));
        return last is not null && _project.Inspect(last) is { Status: "exited" } state
            ? (int)state.ExitCode
            : throw new CliException($"{key} has no exit code, because it did not run to an end", Math.Max(_abortCode ?? 1, 1));
    }
}
