using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>
/// A bad network (tc-netem(8)). Loss models and slots are in <see cref="TcObject.OtherOptions"/>; a table for the distribution of delays is one
/// thing that the kernel takes and does not list.
/// </summary>
public sealed record NetemQdisc : Qdisc
{
    // Linux 6.6, newer than the headers of most hosts.
    private const ushort TCA_NETEM_PRNG_SEED = 14;

    private readonly Observed<ulong?> _seed;

    /// <summary>How long each packet is held.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>By how much that varies to either side.</summary>
    public TimeSpan Jitter { get; init; }

    /// <summary>How much a delay depends on the one before, in parts of <see cref="uint.MaxValue"/>.</summary>
    public uint DelayCorrelation { get; init; }

    /// <summary>Packets that are dropped.</summary>
    public NetemChance Loss { get; init; }

    /// <summary>Packets that are sent twice.</summary>
    public NetemChance Duplicate { get; init; }

    /// <summary>Packets in which a bit is flipped.</summary>
    public NetemChance Corrupt { get; init; }

    /// <summary>Packets that are not delayed, and so overtake others.</summary>
    public NetemChance Reorder { get; init; }

    /// <summary>Only every so-manieth packet can overtake; null = every one.</summary>
    public uint? ReorderGap { get; init; }

    /// <summary>Marks packets instead of losing them, where the sender understands that.</summary>
    public bool Ecn { get; init; }

    /// <summary>Rate of the wire; 0 = no limit.</summary>
    public ulong BytesPerSecond { get; init; }

    /// <summary>What the wire adds: bytes to each packet, and the size of its cells (0 = none) with the bytes added to each.</summary>
    public (int PacketBytes, uint CellSizeBytes, int CellBytes) Overhead { get; init; }

    /// <summary>How many packets it holds, the delayed ones included.</summary>
    public uint LimitPackets { get; init; } = 1000;

    /// <summary>Where its random numbers start (Linux 6.6; earlier kernels pass over it and list null). Null = the kernel draws one, so it is not compared.</summary>
    public ulong? Seed { get => _seed.Value; init => _seed = new(value); }

    /// <inheritdoc/>
    public override string Kind => "netem";

    // The options are a struct and then attributes.
    internal static NetemQdisc? Read(int link, ReadOnlySpan<byte> bytes)
    {
        if (!MemoryMarshal.TryRead(bytes, out tc_netem_qopt head))
        {
            return null;
        }

        var options = new AttributePicker(new(bytes[Unsafe.SizeOf<tc_netem_qopt>()..]));
        options.Drop(TCA_NETEM_PAD);
        tc_netem_corr correlation = options.Take<tc_netem_corr>(TCA_NETEM_CORR) ?? default;
        tc_netem_reorder reorder = options.Take<tc_netem_reorder>(TCA_NETEM_REORDER) ?? default;
        tc_netem_reorder corrupt = options.Take<tc_netem_reorder>(TCA_NETEM_CORRUPT) ?? default;
        tc_netem_rate rate = options.Take<tc_netem_rate>(TCA_NETEM_RATE) ?? default;
        var qdisc = new NetemQdisc
        {
            Link = link,
            Delay = TimeOf(options.Take<long>(TCA_NETEM_LATENCY64) ?? 0),
            Jitter = TimeOf(options.Take<long>(TCA_NETEM_JITTER64) ?? 0),
            DelayCorrelation = correlation.delay_corr,
            Loss = new NetemChance(head.loss, correlation.loss_corr),
            Duplicate = new NetemChance(head.duplicate, correlation.dup_corr),
            Corrupt = new NetemChance(corrupt.probability, corrupt.correlation),
            Reorder = new NetemChance(reorder.probability, reorder.correlation),
            ReorderGap = head.gap == DefaultGap(reorder.probability) ? null : head.gap,
            Ecn = options.Take<uint>(TCA_NETEM_ECN) is > 0,
            BytesPerSecond = options.Take<ulong>(TCA_NETEM_RATE64) ?? rate.rate,
            Overhead = (rate.packet_overhead, rate.cell_size, rate.cell_overhead),
            LimitPackets = head.limit,
            Seed = options.Take<ulong>(TCA_NETEM_PRNG_SEED),
            OtherOptions = options.Rest(),
        };
        return options.Malformed ? null : qdisc;
    }

    // Zeros are written, too: what a change leaves out stays as it was.
    private protected override void WriteOptions(NetlinkWriter writer)
    {
        writer.Append(new tc_netem_qopt
        {
            limit = LimitPackets,
            loss = Loss.Probability,
            gap = ReorderGap ?? DefaultGap(Reorder.Probability),
            duplicate = Duplicate.Probability,
        });
        writer.PutValue(TCA_NETEM_LATENCY64, NanosecondsOf(Delay));
        writer.PutValue(TCA_NETEM_JITTER64, NanosecondsOf(Jitter));
        writer.PutValue(TCA_NETEM_CORR, new tc_netem_corr { delay_corr = DelayCorrelation, loss_corr = Loss.Correlation, dup_corr = Duplicate.Correlation });
        writer.PutValue(TCA_NETEM_REORDER, new tc_netem_reorder { probability = Reorder.Probability, correlation = Reorder.Correlation });
        writer.PutValue(TCA_NETEM_CORRUPT, new tc_netem_reorder { probability = Corrupt.Probability, correlation = Corrupt.Correlation });
        writer.Put(TCA_NETEM_ECN, Ecn ? 1u : 0);
        var rate = new TcRate(BytesPerSecond);
        writer.PutValue(TCA_NETEM_RATE, new tc_netem_rate
        {
            rate = rate.Spec.rate,
            packet_overhead = Overhead.PacketBytes,
            cell_size = Overhead.CellSizeBytes,
            cell_overhead = Overhead.CellBytes,
        });
        writer.PutOptional(TCA_NETEM_RATE64, rate.Wide);
        writer.PutOptional(TCA_NETEM_PRNG_SEED, Seed);
    }

    // With a gap of 0 the kernel reorders nothing.
    private static uint DefaultGap(uint reorder) => reorder == 0 ? 0u : 1;

    private static TimeSpan TimeOf(long nanoseconds) => TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);

    private static long NanosecondsOf(TimeSpan time) => time.Ticks is >= 0 and <= long.MaxValue / TimeSpan.NanosecondsPerTick
        ? time.Ticks * TimeSpan.NanosecondsPerTick
        : throw new ArgumentException($"A time of netem is from 0 to 292 years, not {time}.");
}
