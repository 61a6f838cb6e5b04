using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A class of an <see cref="HtbQdisc"/>. Bursts are kept as times in steps of 64 ns: above 125 Mbit/s they can be listed a little larger.</summary>
public sealed record HtbClass : TcClass
{
    /// <summary>What it gets in any case.</summary>
    public required TcRate Rate { get; init; }

    /// <summary>What it gets at most by borrowing from its parent; null = <see cref="Rate"/>.</summary>
    public TcRate? Ceiling { get; init; }

    /// <summary>What it may send at once beyond <see cref="Rate"/>.</summary>
    public ulong BurstBytes { get; init; } = 1600;

    /// <summary>What it may send at once beyond <see cref="Ceiling"/>.</summary>
    public ulong CeilingBurstBytes { get; init; } = 1600;

    /// <summary>What it borrows in its turn; 0 = by <see cref="HtbQdisc.RateToQuantum"/>.</summary>
    public uint QuantumBytes { get; init; }

    /// <summary>0 to 7; lower ones borrow first.</summary>
    public uint Priority { get; init; }

    /// <inheritdoc/>
    public override string Kind => "htb";

    internal static HtbClass? Read(int link, TcHandle handle, ReadOnlySpan<byte> bytes)
    {
        var options = new AttributePicker(new(bytes));
        if (options.Take<tc_htb_opt>(TCA_HTB_PARMS) is not { } parameters || options.Malformed)
        {
            return null;
        }

        TcRate rate = TcRate.Of(parameters.rate, options.Take<ulong>(TCA_HTB_RATE64));
        TcRate ceiling = TcRate.Of(parameters.ceil, options.Take<ulong>(TCA_HTB_CEIL64));
        options.Drop(TCA_HTB_PAD);
        return new HtbClass
        {
            Link = link,
            Handle = handle,
            Rate = rate,
            Ceiling = ceiling == rate ? null : ceiling,
            BurstBytes = rate.BytesOf(parameters.buffer),
            CeilingBurstBytes = ceiling.BytesOf(parameters.cbuffer),
            QuantumBytes = parameters.quantum,
            Priority = parameters.prio,
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(Priority, TC_HTB_NUMPRIO); // the kernel would take the highest without a word
        TcRate ceiling = Ceiling ?? Rate;
        writer.PutValue(TCA_HTB_PARMS, new tc_htb_opt
        {
            rate = Rate.Spec,
            ceil = ceiling.Spec,
            buffer = Rate.TicksOf(BurstBytes),
            cbuffer = ceiling.TicksOf(CeilingBurstBytes),
            quantum = QuantumBytes,
            prio = Priority,
        });
        writer.PutOptional(TCA_HTB_RATE64, Rate.Wide);
        writer.PutOptional(TCA_HTB_CEIL64, ceiling.Wide);
    }
}
