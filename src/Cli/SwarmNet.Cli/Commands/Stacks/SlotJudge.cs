using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Follows the tasks of one slot through a deploy. It counts their ends itself, because the swarm may keep no history.</summary>
internal sealed class SlotJudge
{
    /// <summary>For what nothing explains, and for services of other stacks, whose progress is not seen.</summary>
    public static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(60);

    private const int ManyEnds = 3;

    private static readonly TimeSpan s_stable = TimeSpan.FromSeconds(5);

    // Enough for the leader to act on what it knows.
    private static readonly TimeSpan s_shortPatience = TimeSpan.FromSeconds(3);

    // A task that is stopping may hold a port or memory for its grace period.
    private static readonly TimeSpan s_nodePatience = TimeSpan.FromSeconds(15);

    // A database without a health check runs long before it answers.
    private static readonly TimeSpan s_crashPatience = TimeSpan.FromSeconds(30);

    private Json _task = Json.Absent;
    private Json _ended = Json.Absent;
    private int _ends;
    private int _furthest;
    private DateTimeOffset _endedAt;
    private DateTimeOffset _stateSince;
    private TimeSpan _longestLife;

    /// <summary>Whether its task runs.</summary>
    public bool IsRunning => TaskState.IsRunning(_task);

    /// <summary>Takes the slot's tasks of the present specification; true when it is stable, or complete, for the first time.</summary>
    /// <param name="tasks">At least one.</param>
    /// <param name="isOld">They were there before the deploy, so the time that they have run already counts.</param>
    /// <param name="now">The client's clock.</param>
    public bool Observe(IEnumerable<Json> tasks, bool isOld, DateTimeOffset now)
    {
        var newestFirst = tasks.OrderByDescending(IsWanted).ThenByDescending(task => task.Time("CreatedAt")).ToList();
        var newest = newestFirst[0];
        var isReplaced = _task.Exists && newest.Text("ID") != _task.Text("ID");
        if (isReplaced && IsWanted(_task))
        {
            (_ends, _endedAt, _ended) = (_ends + 1, now, newestFirst.Find(task => task.Text("ID") == _task.Text("ID")) ?? _task);
        }

        if (isReplaced || TaskState.Actual(newest) != TaskState.Actual(_task))
        {
            _longestLife = IsRunning && now - _stateSince > _longestLife ? now - _stateSince : _longestLife;
            _stateSince = isOld && newest.Time("Status", "Timestamp") is var since && since < now ? since : now;
        }

        _task = newest;

        // Not the states on the way: which of them a look catches in a slot that keeps failing is luck.
        var reached = TaskState.Actual(newest) == TaskState.Complete || IsStable(now) ? TaskState.Actual(newest) : 0;
        var isFurther = reached > _furthest;
        _furthest = Math.Max(reached, _furthest);
        return isFurther;
    }

    /// <summary>How the slot stands.</summary>
    /// <param name="mustComplete">To run is not enough.</param>
    /// <param name="known">The names of the services that are watched.</param>
    /// <param name="movedAt">When anything in the stack last got on.</param>
    /// <param name="now">The client's clock.</param>
    public Verdict Judge(bool mustComplete, IReadOnlySet<string> known, DateTimeOffset movedAt, DateTimeOffset now)
    {
        var (state, error) = (_task.Text("Status", "State"), _task.Text("Status", "Err"));
        if (state == "complete" && (_task.At("JobIteration").Exists || MayEnd(_task.At("Spec"))))
        {
            return new(Standing.Done, "complete");
        }

        if (!IsWanted(_task))
        {
            // Its replacement would have been stored in the same step.
            return new(After(s_shortPatience), $"failed for good: {Reason(_task)}") { IsOver = true };
        }

        if (!mustComplete && IsStable(now))
        {
            return new(Standing.Done, "running");
        }

        // One that is wanted ready waits for its predecessor, which may have what it needs.
        if (state is "new" or "pending" && _task.Text("DesiredState") != "ready")
        {
            var patience = ServiceDependency.FromReason(error) is not { } awaited ? (error.Length > 0 ? s_nodePatience : LongPatience)
                : known.Contains(awaited.Service) || error != awaited.Reason() ? s_shortPatience : LongPatience;
            return new(After(patience), error.Length > 0 ? error : "pending");
        }

        if (_ends == 0)
        {
            return new(Standing.Moving, !IsRunning ? state : mustComplete ? "running" : "verifying");
        }

        var isRejected = _ended.Text("Status", "State") == "rejected";
        var isHopeless = _ends >= ManyEnds && _endedAt - movedAt >= (isRejected ? s_shortPatience : s_crashPatience);
        return new(isHopeless ? Standing.Failed : Standing.Stalled, $"{(isRejected ? "rejected" : "ended")} {(_ends == 1 ? "once" : $"{_ends} times")}: {Reason(_ended)}");

        Standing After(TimeSpan patience) => now - movedAt >= patience && now - _stateSince >= patience ? Standing.Failed : Standing.Stalled;
    }

    /// <summary>Whether a task of this template that ends with 0 is left at that.</summary>
    public static bool MayEnd(Json template) => template.Text("RestartPolicy", "Condition") is "none" or "on-failure";

    /// <summary>Why a task is over.</summary>
    private static string Reason(Json task) => task.Text("Status", "Err") is { Length: > 0 } error ? error
        : task.Text("Status", "State") == "complete" ? "exit code 0, where it was expected to keep running"
        : $"its last known state is {task.Text("Status", "State")}";

    // To be believed a task has to outlive those before it.
    private bool IsStable(DateTimeOffset now) => IsRunning && now - _stateSince >= s_stable + _longestLife;

    private static bool IsWanted(Json task) => TaskState.Desired(task) <= TaskState.Complete;
}
