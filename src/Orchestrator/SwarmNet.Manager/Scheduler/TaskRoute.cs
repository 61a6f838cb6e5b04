namespace SwarmNet.Manager.Scheduler;

/// <summary>The nodes that the scheduler tries first for one task.</summary>
/// <param name="NodeIds">The preferred nodes. The scheduler's filters still apply to them.</param>
/// <param name="IsRequired">Whether the task waits if none of them takes it.</param>
/// <param name="Error">The task's error while it waits; empty for a short wait that ends by itself.</param>
public sealed record TaskRoute(IReadOnlyCollection<string> NodeIds, bool IsRequired, string Error = "")
{
    /// <summary>The task's status message while it waits; null leaves the message as it is.</summary>
    public string? Message { get; init; }
}
