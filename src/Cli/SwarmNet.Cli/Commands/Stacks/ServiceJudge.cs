using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Follows one service through a deploy: its slots and its update.</summary>
/// <param name="id">The service.</param>
/// <param name="isChanged">The deploy has created or updated it.</param>
internal sealed class ServiceJudge(string id, bool isChanged)
{
    private Dictionary<string, SlotJudge> _slots = [];
    private Json _service = Json.Absent;
    private bool _wasUpdating;
    private bool _wasRollingBack;

    public string Id { get; } = id;

    public string Name { get; private set; } = id;

    private Json Mode => _service.At("Spec", "Mode");

    private bool IsJob => Mode.At("ReplicatedJob").Exists || Mode.At("GlobalJob").Exists;

    private bool IsGlobal => Mode.At("Global").Exists || Mode.At("GlobalJob").Exists;

    private string UpdateState => _service.Text("UpdateStatus", "State");

    private bool IsUpdating => UpdateState is "updating" or "rollback_started";

    private long Wanted => IsGlobal ? _service.Number("ServiceStatus", "DesiredTasks") + _service.Number("ServiceStatus", "CompletedTasks")
        : IsJob ? Mode.Number("ReplicatedJob", "TotalCompletions") : Mode.Number("Replicated", "Replicas");

    /// <summary>Takes the service, absent when it is gone, and its tasks; true when a slot has got further than ever.</summary>
    public bool Observe(Json service, IEnumerable<Json> tasks, DateTimeOffset now)
    {
        var isOld = !isChanged && !_service.Exists;
        _service = service;
        Name = service.Exists ? service.Text("Spec", "Name") : Name;
        _wasUpdating |= IsUpdating;
        if (UpdateState == "rollback_started" && !_wasRollingBack)
        {
            // The tasks may be those of either specification.
            _wasRollingBack = true;
            _slots.Clear();
            return true;
        }

        var iteration = service.Number("JobStatus", "JobIteration", "Index");
        var (before, isFurther) = (_slots, false);
        _slots = [];
        foreach (var slot in tasks.Where(task => task.Text("DesiredState") != "remove" && task.Number("JobIteration", "Index") == iteration)
            .OrderBy(task => task.Number("Slot")).GroupBy(task => IsGlobal ? task.Text("NodeID") : task.At("Slot").Raw()))
        {
            _slots[slot.Key] = before.GetValueOrDefault(slot.Key) ?? new SlotJudge();
            isFurther |= _slots[slot.Key].Observe(slot, isOld, now);
        }

        return isFurther;
    }

    /// <summary>How it stands. <paramref name="isAwaited"/>: another service waits for it to complete. For the rest see <see cref="SlotJudge.Judge"/>.</summary>
    public Verdict Judge(bool isAwaited, IReadOnlySet<string> known, DateTimeOffset movedAt, DateTimeOffset now)
    {
        if (!_service.Exists)
        {
            return new(Standing.Failed, "was removed meanwhile");
        }

        if (_service.Text("ServiceStatus", "Standby") is { Length: > 0 } standby)
        {
            return new(Standing.Done, standby);
        }

        var mustComplete = IsJob || (isAwaited && SlotJudge.MayEnd(_service.At("Spec", "TaskTemplate")));
        var slots = _slots.Values.Select(slot => slot.Judge(mustComplete, known, movedAt, now)).ToList();
        var complete = slots.Count(slot => slot is { Standing: Standing.Done, Text: "complete" });
        var isComplete = complete > 0 && complete >= Wanted;
        if (FailedUpdate(isComplete) is { } failure)
        {
            return failure;
        }

        // Slots beyond those that are wanted are on their way out, or the history of a node that no longer matches.
        var isDone = slots.Count(slot => slot.Standing == Standing.Done) >= Wanted;
        var verdict = !isDone && slots.Where(slot => !IsBeforeItsTurn(slot)).MaxBy(slot => slot.Standing) is { Standing: not Standing.Done } open ? open
            : IsUpdating ? new(Standing.Moving, UpdateState == "updating" ? "updating" : "rolling back")
            : !isDone ? new(now - movedAt >= SlotJudge.LongPatience ? Standing.Failed : Standing.Stalled, "waiting for tasks of the new specification")
            : Wanted > 0 ? new(Standing.Done, isComplete ? "complete" : "running")
            : new Verdict(Standing.Done, IsGlobal ? "no node matches" : "no tasks wanted") { IsWarning = IsGlobal };
        return verdict with { Text = $"{complete + (mustComplete ? 0 : _slots.Values.Count(slot => slot.IsRunning))}/{Wanted} {verdict.Text}" };
    }

    // Where an update returns to an earlier specification, the tasks that ended under it are still listed.
    private bool IsBeforeItsTurn(Verdict slot) => IsUpdating && slot.IsOver;

    private Verdict? FailedUpdate(bool isComplete)
    {
        var message = UpdateState switch
        {
            // The swarm also pauses for a task that was meant to end.
            "paused" when isComplete => null,
            "paused" or "rollback_paused" => _service.Text("UpdateStatus", "Message"),
            "rollback_completed" when isChanged || _wasUpdating => "update rolled back",
            _ => null,
        };
        return message is null ? null : new(Standing.Failed, message);
    }
}
