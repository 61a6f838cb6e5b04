using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A rate, and how packets count against it (<c>struct tc_ratespec</c>).</summary>
/// <param name="BytesPerSecond">The rate.</param>
public readonly record struct TcRate(ulong BytesPerSecond)
{
    // PSCHED_SHIFT: a tick of the packet schedulers is 64 ns.
    private const uint TicksPerSecond = 1_000_000_000 / 64;

    /// <summary>Bytes that are added to each packet.</summary>
    public ushort OverheadBytes { get; init; }

    /// <summary>Smaller packets count as so many bytes.</summary>
    public ushort MinPacketBytes { get; init; }

    /// <summary>Packets count as the ATM cells that they fill.</summary>
    public bool IsAtm { get; init; }

    internal tc_ratespec Spec => new()
    {
        linklayer = IsAtm ? TC_LINKLAYER_ATM : TC_LINKLAYER_ETHERNET,
        overhead = OverheadBytes,
        mpu = MinPacketBytes,
        rate = (uint)Math.Min(BytesPerSecond, uint.MaxValue),
    };

    /// <summary>What does not fit into <see cref="Spec"/> has an attribute of its own.</summary>
    internal ulong? Wide => BytesPerSecond > uint.MaxValue ? BytesPerSecond : null;

    /// <summary>From bits per second, rounded down to bytes.</summary>
    public static TcRate FromBitsPerSecond(ulong bits) => new(bits / 8);

    internal static TcRate Of(in tc_ratespec spec, ulong? wide) => new(wide ?? spec.rate)
    {
        OverheadBytes = spec.overhead,
        MinPacketBytes = spec.mpu,
        IsAtm = (spec.linklayer & TC_LINKLAYER_MASK) == TC_LINKLAYER_ATM,
    };

    /// <summary>The kernel keeps a burst as the time that it takes. Rounded up, so that a packet of that size fits.</summary>
    internal uint TicksOf(ulong burstBytes)
    {
        if (BytesPerSecond == 0)
        {
            throw new ArgumentException("A rate must be at least 1 byte (8 bits) per second.");
        }

        UInt128 ticks = (((UInt128)burstBytes * TicksPerSecond) + BytesPerSecond - 1) / BytesPerSecond;
        return ticks <= uint.MaxValue
            ? (uint)ticks
            : throw new ArgumentException($"A burst of {burstBytes} bytes is too large for {BytesPerSecond} bytes per second: at most {BytesOf(uint.MaxValue)}.");
    }

    internal ulong BytesOf(uint ticks) => ulong.CreateSaturating((UInt128)ticks * BytesPerSecond / TicksPerSecond);
}
