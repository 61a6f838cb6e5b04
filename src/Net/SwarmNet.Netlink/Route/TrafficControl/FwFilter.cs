using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Matches the packets whose mark is its <see cref="TcFilter.Handle"/> (tc-fw(8)).</summary>
public sealed record FwFilter : TcFilter
{
    /// <summary>Bits of the mark that count, the same for all filters of a priority; null = all.</summary>
    public uint? Mask { get; init; }

    /// <inheritdoc/>
    public override string Kind => "fw";

    internal static FwFilter Read(int link, TcHandle parent, ref AttributePicker options) => new()
    {
        Link = link,
        Parent = parent,
        Mask = options.Take<uint>(TCA_FW_MASK),
        Class = TakeClass(ref options, TCA_FW_CLASSID),
        Actions = TcAction.TakeList(ref options, TCA_FW_ACT),
        OtherOptions = options.Rest(),
    };

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.PutOptional(TCA_FW_MASK, Mask);
        WriteResult(writer, TCA_FW_CLASSID, TCA_FW_ACT);
    }
}
