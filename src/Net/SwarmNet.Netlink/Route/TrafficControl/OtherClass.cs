namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A class of a kind that has no record here, or one that a queueing discipline has by itself.</summary>
/// <param name="Kind">Kind as tc(8) names it.</param>
/// <param name="Options">The value of TCA_OPTIONS.</param>
public sealed record OtherClass(string Kind, ValueList<byte> Options = default) : TcClass
{
    /// <inheritdoc/>
    public override string Kind { get; } = Kind;

    private protected override void WriteOptions(NetlinkWriter writer) => Options.Span.CopyTo(writer.Reserve(Options.Count));
}
