namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>An action of a kind that has no record here: all is in <see cref="TcAction.OtherOptions"/>, as listed also its number and the times of its use.</summary>
/// <param name="Kind">Kind as tc(8) names it.</param>
public sealed record OtherAction(string Kind) : TcAction
{
    /// <inheritdoc/>
    public override string Kind { get; } = Kind;
}
