using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Hierarchical token buckets (tc-htb(8)): its <see cref="HtbClass"/>es share a rate and borrow what others leave.</summary>
public sealed record HtbQdisc : Qdisc
{
    /// <summary>Minor number of the class for packets that no filter places; where there is no such class they are sent unshaped.</summary>
    public uint DefaultClass { get; init; }

    /// <summary>A class without a quantum gets its rate in bytes divided by this.</summary>
    public uint RateToQuantum { get; init; } = 10;

    /// <summary>How many unshaped packets may wait; null = the length of the link's queue.</summary>
    public uint? DirectQueuePackets { get; init; }

    /// <inheritdoc/>
    public override string Kind => "htb";

    internal static HtbQdisc? Read(int link, ReadOnlySpan<byte> bytes)
    {
        var options = new AttributePicker(new(bytes));
        return options.Take<tc_htb_glob>(TCA_HTB_INIT) is not { } init || options.Malformed ? null : new HtbQdisc
        {
            Link = link,
            DefaultClass = init.defcls,
            RateToQuantum = init.rate2quantum,
            DirectQueuePackets = options.Take<uint>(TCA_HTB_DIRECT_QLEN),
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.PutValue(TCA_HTB_INIT, new tc_htb_glob { version = TC_HTB_PROTOVER, rate2quantum = RateToQuantum, defcls = DefaultClass });
        writer.PutOptional(TCA_HTB_DIRECT_QLEN, DirectQueuePackets);
    }
}
