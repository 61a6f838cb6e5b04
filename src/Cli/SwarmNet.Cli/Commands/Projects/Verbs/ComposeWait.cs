using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Protocol;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Ends a wait when Compose would: once each task has started, and is healthy or complete if something asks for that.</summary>
internal sealed class ComposeWait(DeployedProject project) : WaitRules
{
    private readonly List<ServiceDependency> _conditions = [];
    private readonly HashSet<string> _paused = [];

    private readonly Dictionary<string, DeclaredService> _declared = project.Model.Services
        .DistinctBy(service => DeployedProject.NameOf(project.Name, service.Key))
        .ToDictionary(service => DeployedProject.NameOf(project.Name, service.Key), service => service.Value);

    public DeployedProject Project => project;

    /// <summary>As <c>--wait</c>.</summary>
    public bool NeedsHealth { get; init; }

    /// <summary>See <see cref="WaitRules.Continues"/>.</summary>
    public Func<bool>? Poll { get; set; }

    public Func<TaskResponse, State?> Inspect { get; init; } = project.Inspect;

    public override bool ReturnsEarly => true;

    /// <summary>Adds what other services, or a one-off command, wait for.</summary>
    public void AddConditions(IEnumerable<ServiceDependency> dependencies) => _conditions.AddRange(dependencies);

    /// <summary>Whether the files ask for a restart. The swarm restarts a failed task anyway, and Compose does not.</summary>
    public bool Restarts(string service) => _declared.GetValueOrDefault(service) is not { } declared
        || declared.Deploy?.RestartPolicy is not null || declared.Restart is not (null or "no");

    public override bool Continues() => Poll?.Invoke() != false;

    public override Verdict Judge(Verdict usual, EngineService? service, List<TaskResponse> tasks, bool isChanged)
    {
        if (service is null)
        {
            return usual;
        }

        var current = new ProjectService("", service, [.. tasks.OrderBy(task => task.Created)]);
        if (current.IsJob || current.IsStopped || (NeedsHealth && AsksForMonitoring(current.Name)))
        {
            return usual;
        }

        // After a rollback, the tasks that are up to date are those of the old version.
        if (isChanged && service.UpdateState is "rollback_started" or "rollback_paused" or "rollback_completed")
        {
            return usual;
        }

        if (HasSurplus(service, tasks))
        {
            return new(Standing.Moving, "scaling down") { Name = usual.Name };
        }

        var slots = current.Slots.Select(slot => JudgeSlot(current.Name, slot)).OfType<Verdict>().ToList();
        if (slots.Find(slot => slot.Standing == Standing.Failed) is { } failure)
        {
            var isRequired = NeedsHealth || _conditions.Exists(one => one.Service == current.Name && !one.IsOptional);
            return (isRequired ? failure : new(Standing.Done, failure.Text) { IsWarning = true }) with { Name = usual.Name };
        }

        var wanted = service.ServiceStatus.DesiredTasks;
        if (slots.Count == 0 || slots.Count < wanted)
        {
            // The tasks were listed before the service, and one that has paused the update since may have been meant to end.
            var isStale = service.UpdateState == "paused" && usual.Standing == Standing.Failed && _paused.Add(current.Id);
            return isStale ? usual with { Standing = Standing.Moving } : usual;
        }

        var shown = slots.Find(slot => slot.IsWarning) ?? slots[0];
        return shown with { Name = usual.Name, Text = $"{slots.Count}/{Math.Max(wanted, slots.Count)} {shown.Text}" };
    }

    /// <summary>Whether a replica that is to go is still there. One on a node that does not answer is not waited for.</summary>
    private bool HasSurplus(EngineService service, List<TaskResponse> tasks)
    {
        var running = tasks.Where(task => ProjectService.HasProcess(task) && task.Desired == "running");
        return running.DistinctBy(task => task.SlotNumber).Count() > (long?)service.Mode.Replicated?.Replicas
            || tasks.Exists(task => task.Desired == "remove" && Inspect(task) is not null);
    }

    private bool AsksForMonitoring(string service) =>
        _declared.GetValueOrDefault(service)?.Deploy?.UpdateConfig is { Monitor: not null } or { FailureAction: "rollback" };

    private bool IsAwaited(string service, DependencyCondition condition) =>
        _conditions.Exists(one => one.Service == service && one.Condition == condition);

    /// <summary>Null while the slot has neither got far enough, nor failed.</summary>
    private Verdict? JudgeSlot(string service, List<TaskResponse> slot)
    {
        var task = slot[^1];
        var mustComplete = IsAwaited(service, DependencyCondition.Completed);
        var mustBeHealthy = !mustComplete && (NeedsHealth || IsAwaited(service, DependencyCondition.Healthy));
        if (ProjectService.HasProcess(task))
        {
            return mustComplete || !TaskState.IsWanted(task) ? null : JudgeProcess(task, mustBeHealthy);
        }

        // The replacement of a task that has exited waits for its restart delay.
        var ended = task.Desired == "ready" && slot.Count > 1 ? slot[^2] : task;
        if (!TaskState.HasExited(ended))
        {
            return null;
        }

        var code = ProjectService.ExitCodeOf(ended);
        if (!mustComplete && !mustBeHealthy)
        {
            return new(Standing.Done, $"exited ({code})") { IsWarning = code != 0 && Poll is null };
        }

        if (mustComplete && code == 0)
        {
            return new(Standing.Done, "complete");
        }

        return Restarts(service) ? null : new(Standing.Failed, $"exited ({code})");
    }

    private Verdict? JudgeProcess(TaskResponse task, bool mustBeHealthy)
    {
        if (TaskState.IsRunning(task))
        {
            // A program that has ended at once passes through this state too.
            return task.Status?.ContainerStatus?.PID > 0 ? new(Standing.Done, "running") : null;
        }

        var state = Inspect(task);
        if (mustBeHealthy)
        {
            return state?.Health?.Status == "unhealthy" ? new(Standing.Failed, "is unhealthy") : null;
        }

        return state is { Running: true, Health: not null } ? new(Standing.Done, "started") : null;
    }
}
