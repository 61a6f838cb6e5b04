using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Follows one service through a deploy: its slots and its update.</summary>
/// <param name="id">The service.</param>
/// <param name="isChanged">The deploy has created or updated it.</param>
internal sealed class ServiceJudge(string id, bool isChanged)
{
    private readonly ConvergenceTracker _tracker = new();
    private bool _wasUpdating;
    private bool _wasRollingBack;

    public string Id { get; } = id;

    public string Name { get; private set; } = id;

    private EngineService? Service => _tracker.Service;

    private string UpdateState => Service.UpdateState;

    public bool HasRolledBack => UpdateState == "rollback_completed";

    public bool IsUpdating => UpdateState is "updating" or "rollback_started";

    /// <summary>The job that the leader holds the update for; null for none.</summary>
    public ServiceDependency? HeldFor =>
        UpdateState == "updating" ? ServiceDependency.FromReason(Service.UpdateMessage) : null;

    private long Wanted => _tracker.IsGlobal
        ? Service!.ServiceStatus.DesiredTasks + Service.ServiceStatus.CompletedTasks
        : _tracker.Replicas;

    /// <summary>Takes the service, null when it is gone, and its tasks; true when a slot has got further than ever.</summary>
    public bool Observe(EngineService? service, IEnumerable<TaskResponse> tasks, DateTimeOffset now)
    {
        var isFurther = _tracker.Observe(service, tasks, now, isOld: !isChanged && Service is null);
        Name = service is null ? Name : service.Name;
        _wasUpdating |= IsUpdating;
        if (UpdateState == "rollback_started" && !_wasRollingBack)
        {
            // The tasks may be those of either specification.
            _wasRollingBack = true;
            _tracker.Slots.Clear();
            return true;
        }

        return isFurther;
    }

    /// <summary>
    /// How it stands. <paramref name="isAwaited"/>: another service waits for it to complete. For the rest see <see
    /// cref="SlotCheck.Judge"/>.
    /// </summary>
    public Verdict Judge(bool isAwaited, IReadOnlySet<string> known, DateTimeOffset movedAt, DateTimeOffset now)
    {
        if (Service is null)
        {
            return new(Standing.Failed, "was removed meanwhile");
        }

        if (Service.ServiceStatus.Standby is { Length: > 0 } standby)
        {
            return new(Standing.Done, standby);
        }

        if (HeldFor is { } job)
        {
            var reason = Service.UpdateMessage;
            return new(now - movedAt >= SlotCheck.TimeoutFor(job, reason, known) ? Standing.Failed : Standing.Stalled, $"update {reason}");
        }

        if (ServiceProgress.UnplacedText(Service) is { } unplaced)
        {
            // The leader ends the wait of an update that rolls back.
            var rollsBack = UpdateState == "updating" && Service.Spec?.UpdateConfig?.FailureAction == "rollback";
            return new(rollsBack ? Standing.Moving : now - movedAt >= SlotCheck.NodeTimeout ? Standing.Failed : Standing.Stalled, unplaced);
        }

        var mustComplete = _tracker.IsJob || (isAwaited && SlotCheck.MayEnd(Service.Template));
        var slots = _tracker.Slots.Values.Select(slot => SlotCheck.Judge(slot, mustComplete, known, movedAt, now)).ToList();
        var complete = slots.Count(slot => slot is { Standing: Standing.Done, Text: "complete" });

        // A job's new version of a secret does not run it again, so its completed tasks are no longer listed as up to date.
        complete = _tracker.IsJob && slots.Count == 0 ? (int)Service.ServiceStatus.CompletedTasks : complete;
        var isComplete = complete > 0 && complete >= Wanted;
        if (FailedUpdate(isComplete) is { } failure)
        {
            return failure;
        }

        // Slots beyond those that are wanted are on their way out, or the history of a node that no longer matches.
        var isDone = isComplete || slots.Count(slot => slot.Standing == Standing.Done) >= Wanted;
        var verdict = !isDone && slots.Where(slot => !IsBeforeItsTurn(slot)).MaxBy(slot => slot.Standing) is { Standing: not Standing.Done } open ? open
            : IsUpdating ? new(Standing.Moving, UpdateState == "updating" ? "updating" : "rolling back")
            : !isDone ? new(
                now - movedAt >= SlotCheck.LongTimeout ? Standing.Failed : Standing.Stalled, "waiting for tasks of the new specification")
            : Wanted > 0 ? new(Standing.Done, isComplete ? "complete" : "running")
            : new Verdict(Standing.Done, _tracker.IsGlobal ? "no node matches" : "no tasks wanted") { IsWarning = _tracker.IsGlobal };
        return verdict with { Text = $"{complete + (mustComplete ? 0 : _tracker.Slots.Values.Count(slot => slot.IsRunning))}/{Wanted} {verdict.Text}" };
    }

    // Where an update returns to an earlier specification, the tasks that ended under it are still listed.
    private bool IsBeforeItsTurn(Verdict slot) => IsUpdating && slot.IsOver;

    private Verdict? FailedUpdate(bool isComplete)
    {
        var message = UpdateState switch
        {
            // The swarm also pauses for a task that was meant to end.
            "paused" when isComplete => null,
            "paused" or "rollback_paused" => Service.UpdateMessage,
            "rollback_completed" when isChanged || _wasUpdating => ServiceProgress.RollbackText(Service),
            _ => null,
        };
        return message is null ? null : new(Standing.Failed, message);
    }
}
