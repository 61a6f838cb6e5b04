using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A token bucket (tc-tbf(8)): one rate for all that a link sends.</summary>
public sealed record TbfQdisc : Qdisc
{
    /// <summary>The rate.</summary>
    public required TcRate Rate { get; init; }

    /// <summary>Size of the bucket; larger packets are dropped. Kept as a time in steps of 64 ns: above 125 Mbit/s it can be listed a little larger.</summary>
    public required ulong BurstBytes { get; init; }

    /// <summary>How much may wait for tokens.</summary>
    public required uint LimitBytes { get; init; }

    /// <summary>A second bucket that limits how fast a burst leaves: a rate above <see cref="Rate"/>, and the size of a packet or a few.</summary>
    public (TcRate Rate, ulong BurstBytes)? Peak { get; init; }

    /// <inheritdoc/>
    public override string Kind => "tbf";

    internal static TbfQdisc? Read(int link, ReadOnlySpan<byte> bytes)
    {
        var options = new AttributePicker(new(bytes));
        if (options.Take<tc_tbf_qopt>(TCA_TBF_PARMS) is not { } parameters || options.Malformed)
        {
            return null;
        }

        TcRate rate = TcRate.Of(parameters.rate, options.Take<ulong>(TCA_TBF_RATE64));
        TcRate peak = TcRate.Of(parameters.peakrate, options.Take<ulong>(TCA_TBF_PRATE64));
        options.Drop(TCA_TBF_PAD);
        return new TbfQdisc
        {
            Link = link,
            Rate = rate,
            BurstBytes = rate.BytesOf(parameters.buffer),
            LimitBytes = parameters.limit,
            Peak = peak.BytesPerSecond == 0 ? null : (peak, peak.BytesOf(parameters.mtu)),
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.PutValue(TCA_TBF_PARMS, new tc_tbf_qopt
        {
            rate = Rate.Spec,
            peakrate = Peak?.Rate.Spec ?? default,
            limit = LimitBytes,
            buffer = Rate.TicksOf(BurstBytes),
            mtu = Peak is var (peak, burst) ? peak.TicksOf(burst) : 0,
        });
        writer.PutOptional(TCA_TBF_RATE64, Rate.Wide);
        writer.PutOptional(TCA_TBF_PRATE64, Peak?.Rate.Wide);
    }
}
