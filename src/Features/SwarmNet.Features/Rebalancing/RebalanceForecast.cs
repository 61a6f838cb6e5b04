namespace SwarmNet.Features.Rebalancing;

/// <summary>What rebalancing would do to one service.</summary>
/// <param name="Service">The service.</param>
/// <param name="Moves">In their order.</param>
public sealed record RebalanceForecast(Service Service, List<PlannedMove> Moves)
{
    /// <summary>Its tasks may be moved, and either there are moves or it is too early to tell.</summary>
    public bool IsWorthwhile { get; set; }

    /// <summary>Why nothing is moved, or what to know of the moves.</summary>
    public List<string> Notes { get; } = [];
}
