using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A queue for each flow, each kept short by CoDel (RFC 8290). What is null is left to the kernel, which keeps times in steps of 1.024 µs.</summary>
public sealed record FqCodelQdisc : Qdisc
{
    /// <summary>Delay that a queue may have for long (kernel: 5 ms).</summary>
    public TimeSpan? Target { get; init; }

    /// <summary>How long it may have more (kernel: 100 ms).</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>Packets in all queues.</summary>
    public uint? LimitPackets { get; init; }

    /// <summary>Memory of all queues.</summary>
    public uint? MemoryLimitBytes { get; init; }

    /// <summary>Number of queues. The kernel refuses it in a change, even when it is the same.</summary>
    public uint? Flows { get; init; }

    /// <summary>What a queue sends in its turn.</summary>
    public uint? QuantumBytes { get; init; }

    /// <summary>Marks packets instead of dropping them, where the sender understands that (kernel: on).</summary>
    public bool? Ecn { get; init; }

    /// <summary>Delay from which every packet is marked (kernel: never).</summary>
    public TimeSpan? CeThreshold { get; init; }

    /// <summary>Value and mask of the DS field of the packets for which <see cref="CeThreshold"/> holds (kernel: all).</summary>
    public (byte Value, byte Mask)? CeSelector { get; init; }

    /// <summary>Most packets dropped at once at a limit.</summary>
    public uint? DropBatchPackets { get; init; }

    /// <inheritdoc/>
    public override string Kind => "fq_codel";

    internal static FqCodelQdisc? Read(int link, ReadOnlySpan<byte> bytes)
    {
        var options = new AttributePicker(new(bytes));
        (byte, byte) selector = (options.Take<byte>(TCA_FQ_CODEL_CE_THRESHOLD_SELECTOR) ?? 0, options.Take<byte>(TCA_FQ_CODEL_CE_THRESHOLD_MASK) ?? 0);
        var qdisc = new FqCodelQdisc
        {
            Link = link,
            Target = TimeOf(options.Take<uint>(TCA_FQ_CODEL_TARGET)),
            Interval = TimeOf(options.Take<uint>(TCA_FQ_CODEL_INTERVAL)),
            LimitPackets = options.Take<uint>(TCA_FQ_CODEL_LIMIT),
            MemoryLimitBytes = options.Take<uint>(TCA_FQ_CODEL_MEMORY_LIMIT),
            Flows = options.Take<uint>(TCA_FQ_CODEL_FLOWS),
            QuantumBytes = options.Take<uint>(TCA_FQ_CODEL_QUANTUM),
            Ecn = options.Take<uint>(TCA_FQ_CODEL_ECN) is { } ecn ? ecn != 0 : null,
            CeThreshold = TimeOf(options.Take<uint>(TCA_FQ_CODEL_CE_THRESHOLD)),
            CeSelector = selector == default ? null : selector,
            DropBatchPackets = options.Take<uint>(TCA_FQ_CODEL_DROP_BATCH_SIZE),
            OtherOptions = options.Rest(),
        };
        return options.Malformed ? null : qdisc;
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.PutOptional(TCA_FQ_CODEL_TARGET, MicrosecondsOf(Target));
        writer.PutOptional(TCA_FQ_CODEL_INTERVAL, MicrosecondsOf(Interval));
        writer.PutOptional(TCA_FQ_CODEL_LIMIT, LimitPackets);
        writer.PutOptional(TCA_FQ_CODEL_MEMORY_LIMIT, MemoryLimitBytes);
        writer.PutOptional(TCA_FQ_CODEL_FLOWS, Flows);
        writer.PutOptional(TCA_FQ_CODEL_QUANTUM, QuantumBytes);
        writer.PutOptional<uint>(TCA_FQ_CODEL_ECN, Ecn is { } ecn ? (ecn ? 1u : 0) : null);
        writer.PutOptional(TCA_FQ_CODEL_CE_THRESHOLD, MicrosecondsOf(CeThreshold));
        writer.PutOptional(TCA_FQ_CODEL_CE_THRESHOLD_SELECTOR, CeSelector?.Value);
        writer.PutOptional(TCA_FQ_CODEL_CE_THRESHOLD_MASK, CeSelector?.Mask);
        writer.PutOptional(TCA_FQ_CODEL_DROP_BATCH_SIZE, DropBatchPackets);
    }

    // The kernel rounds down on the way in and on the way out: 5000 µs are listed as 4999, and those as 4998. This is the time that gives its steps again.
    private static TimeSpan? TimeOf(uint? listed)
    {
        if (listed is not { } microseconds)
        {
            return null;
        }

        long steps = ((microseconds * 1000L) + 1023) / 1024;
        return TimeSpan.FromMicroseconds(((steps * 1024) + 999) / 1000);
    }

    private static uint? MicrosecondsOf(TimeSpan? time) => time?.TotalMicroseconds switch
    {
        null => null,
        >= 0 and <= uint.MaxValue and double microseconds => (uint)microseconds,
        _ => throw new ArgumentException($"A time of fq_codel is from 0 to 71 minutes, not {time}."),
    };
}
