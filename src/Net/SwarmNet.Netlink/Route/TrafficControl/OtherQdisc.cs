namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A queueing discipline of a kind that has no record here.</summary>
/// <param name="Kind">Kind as tc(8) names it.</param>
/// <param name="Options">The value of TCA_OPTIONS: a struct or attributes, by the kind; empty for its defaults.</param>
public sealed record OtherQdisc(string Kind, ValueList<byte> Options = default) : Qdisc
{
    /// <inheritdoc/>
    public override string Kind { get; } = Kind;

    private protected override bool HasOptions => Options.Count > 0;

    private protected override void WriteOptions(NetlinkWriter writer) => Options.Span.CopyTo(writer.Reserve(Options.Count));
}
