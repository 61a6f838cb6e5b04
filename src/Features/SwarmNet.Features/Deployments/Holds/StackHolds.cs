namespace SwarmNet.Features.Deployments;

/// <summary>What a pause and an unfinished restore mean to other commands.</summary>
internal static class StackHolds
{
    /// <summary>What a command must wait for, as the object of a sentence; null if it may begin.</summary>
    /// <param name="view">The store.</param>
    /// <param name="stack">The stack.</param>
    /// <param name="ownPause">The ID of the command's own pause.</param>
    /// <param name="mayTakeOver">The command is a restore, which can take the place of one that is stuck.</param>
    /// <exception cref="ApiException">Waiting would not help.</exception>
    public static string? Obstacle(StoreView view, string stack, string? ownPause, bool mayTakeOver = false)
    {
        var restore = RestoreRecord.Open(view, stack);
        if (restore is { Status.State: not RestoreState.Stuck })
        {
            return "a restore that the leader is finishing";
        }

        if (restore is not null && !mayTakeOver)
        {
            throw restore.Refusal();
        }

        return StackPause.Of(view, stack) is { } pause && pause.Id != ownPause ? $"a {pause.Purpose}" : null;
    }

    /// <summary>Whether a stopped service is going to start again by itself.</summary>
    public static bool IsPaused(StoreView view, Service service) =>
        StackPause.Of(view, service) is not null || RestoreOf(view, service) is not null;

    /// <summary>An operator stops a service that is paused. Returns whether it was.</summary>
    public static bool KeepStopped(StoreTransaction transaction, string stack, string name)
    {
        if (new StackState(transaction.View, stack).Find(name) is not { } service || !service.IsStopped())
        {
            throw new ApiException(410, "the service is no longer stopped: try again") { Code = ErrorCode.PauseEnded };
        }

        if (RestoreOf(transaction.View, service) is { } restore)
        {
            throw restore.Refusal();
        }

        var pause = StackPause.Of(transaction.View, service);
        pause?.KeptStopped.Add(service.Id);
        pause?.Store(transaction);
        return pause is not null;
    }

    /// <summary>The unfinished restore that has stopped a service.</summary>
    public static RestoreRecord? RestoreOf(StoreView view, Service service) =>
        RestoreRecord.Open(view, StackState.NameOf(service.Spec) ?? "") is { } restore && restore.Pause.Restarts(service) ? restore : null;
}
