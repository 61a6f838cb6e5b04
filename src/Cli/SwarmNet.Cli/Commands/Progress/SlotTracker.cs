using Docker.DotNet.Models;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Follows the tasks of one slot from poll to poll. It counts their ends itself, because the swarm may keep no history.</summary>
internal sealed class SlotTracker
{
    private static readonly TimeSpan s_stable = TimeSpan.FromSeconds(5);

    private int _furthest;
    private TimeSpan _longestLife;
    private DateTimeOffset _seenSince;

    /// <summary>The task that counts: the newest one that is not told to stop, else the newest.</summary>
    public TaskResponse? Current { get; private set; }

    /// <summary>The last task that ended while it was wanted.</summary>
    public TaskResponse? Ended { get; private set; }

    /// <summary>The task before <see cref="Current"/>, even if it had ended before the first poll; null if none is known.</summary>
    public TaskResponse? Before { get; private set; }

    public int Ends { get; private set; }

    public DateTimeOffset EndedAt { get; private set; }

    public DateTimeOffset StateSince { get; private set; }

    public bool IsRunning => TaskState.IsRunning(Current);

    /// <summary>To count as stable, a task has to outlive those before it.</summary>
    public bool IsStable(DateTimeOffset now) => IsRunning && now - StateSince >= s_stable + _longestLife;

    /// <summary>Takes the slot's tasks; true when it is stable, or complete, for the first time.</summary>
    /// <param name="tasks">At least one.</param>
    /// <param name="now">The client's clock.</param>
    /// <param name="isOld">They were there before the command, so the time that they have run already counts.</param>
    public bool Observe(IEnumerable<TaskResponse> tasks, DateTimeOffset now = default, bool isOld = false)
    {
        var newestFirst = tasks.OrderByDescending(TaskState.IsWanted).ThenByDescending(task => task.Created).ToList();
        var newest = newestFirst[0];
        var isReplaced = Current is not null && newest.ID != Current.ID;
        var listed = newestFirst.Find(task => task.ID == Current?.ID);
        var earlier = listed ?? Current;
        var isInterrupted = (isReplaced && listed is not null && !HasEndedByItself(listed))
            || earlier.Error.StartsWith(Protocol.TaskErrors.LostNetwork, StringComparison.Ordinal);
        if (isReplaced && TaskState.IsWanted(Current) && !isInterrupted)
        {
            (Ends, EndedAt, Ended) = (Ends + 1, now, earlier);
        }

        if (isReplaced || TaskState.Actual(newest) != TaskState.Actual(Current))
        {
            // Only the watched time counts, because a task from before the command may have run for weeks.
            var life = IsRunning && !isInterrupted ? now - _seenSince : TimeSpan.Zero;
            _longestLife = life > _longestLife ? life : _longestLife;
            _seenSince = now;
            StateSince = isOld && newest.Timestamp is var since && since < now ? since : now;
        }

        (Current, Before) = (newest, newestFirst.ElementAtOrDefault(1) ?? Ended);

        // The states on the way do not count: which of them a poll catches in a slot that keeps failing is luck.
        var reached = TaskState.Actual(newest) == TaskState.Complete || IsStable(now) ? TaskState.Actual(newest) : 0;
        var isFurther = reached > _furthest;
        _furthest = Math.Max(reached, _furthest);
        return isFurther;
    }

    /// <summary>Any other task gave way to its successor, as in a drain, and says nothing about how that one will do.</summary>
    private static bool HasEndedByItself(TaskResponse task) => task.State is "complete" or "failed" or "rejected";
}
