namespace SwarmNet.Features.Rebalancing;

/// <summary>One task that would be better off on another node.</summary>
/// <param name="TaskId">The task.</param>
/// <param name="Name">Its service and slot, such as <c>web.3</c>.</param>
/// <param name="NodeId">The other node.</param>
/// <param name="From">The name of its node.</param>
/// <param name="To">The name of the other.</param>
public sealed record PlannedMove(string TaskId, string Name, string NodeId, string From, string To);
