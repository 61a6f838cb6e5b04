namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>
/// A filter of a kind that has no record here, or a hash table of u32 (each priority has one) or what leads to one. It can be removed; some kinds list
/// flags that they do not take back.
/// </summary>
/// <param name="Kind">Kind as tc(8) names it.</param>
/// <param name="Options">The value of TCA_OPTIONS, with its class and its actions.</param>
public sealed record OtherFilter(string Kind, ValueList<byte> Options = default) : TcFilter
{
    /// <inheritdoc/>
    public override string Kind { get; } = Kind;

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        if (Class is not null || Actions.Count > 0)
        {
            throw new ArgumentException($"Class and actions of a filter of kind {Kind} must be part of its options.");
        }

        Options.Span.CopyTo(writer.Reserve(Options.Count));
    }
}
