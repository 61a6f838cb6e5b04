using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A token bucket without a queue (tc-police(8)). One with a peak rate, or without a rate of bytes, is listed as <see cref="OtherAction"/>.</summary>
/// <param name="Rate">The rate.</param>
/// <param name="BurstBytes">Size of the bucket. Kept as a time in steps of 64 ns: above 125 Mbit/s it can be listed a little larger.</param>
public sealed record PoliceAction(TcRate Rate, ulong BurstBytes) : TcAction
{
    /// <summary>For packets beyond the rate.</summary>
    public TcVerdict Exceed { get; init; } = TcVerdict.Drop;

    /// <summary>For the others.</summary>
    public TcVerdict Conform { get; init; } = TcVerdict.Pass;

    /// <summary>Larger packets count as beyond the rate.</summary>
    public uint MaxPacketBytes { get; init; } = uint.MaxValue;

    /// <inheritdoc/>
    public override string Kind => "police";

    internal static PoliceAction? Read(ref AttributePicker options)
    {
        options.Drop(TCA_POLICE_RATE, TCA_POLICE_TM, TCA_POLICE_PAD);
        if (options.Take<tc_police>(TCA_POLICE_TBF) is not { rate.rate: > 0, peakrate.rate: 0 } parameters)
        {
            return null;
        }

        TcRate rate = TcRate.Of(parameters.rate, options.Take<ulong>(TCA_POLICE_RATE64));
        return new PoliceAction(rate, rate.BytesOf(parameters.burst))
        {
            Exceed = (TcVerdict)parameters.action,
            Conform = options.Take<TcVerdict>(TCA_POLICE_RESULT) ?? TcVerdict.Pass,
            MaxPacketBytes = parameters.mtu,
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        // The kernel insists on a table of times with a cell size, and reads it only for those who do not name the link layer.
        tc_ratespec rate = Rate.Spec with { cell_log = 3 };
        writer.PutValue(TCA_POLICE_TBF, new tc_police { action = (int)Exceed, burst = Rate.TicksOf(BurstBytes), mtu = MaxPacketBytes, rate = rate });
        writer.PutSpan(TCA_POLICE_RATE, TC_RTAB_SIZE);
        writer.PutOptional(TCA_POLICE_RATE64, Rate.Wide);
        writer.PutValue(TCA_POLICE_RESULT, Conform);
    }
}
