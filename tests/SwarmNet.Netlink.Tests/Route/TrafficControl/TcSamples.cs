using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Queueing disciplines, classes and filters on link 11, each beside the words by which tc(8) makes the same.</summary>
internal static class TcSamples
{
    private const int A = 11;

    private static readonly TcRate s_megabit = TcRate.FromBitsPerSecond(1_000_000);

    /// <summary>Kinds that nearly every kernel has.</summary>
    internal static (string Words, TcObject Value)[] Common { get; } =
    [
        ("qdisc add dev a root handle 1: htb default 20 r2q 5 direct_qlen 77", new HtbQdisc { Link = A, Handle = new(1), DefaultClass = 0x20, RateToQuantum = 5, DirectQueuePackets = 77 }),
        ("class add dev a parent 1: classid 1:1 htb rate 40gbit burst 5000000 cburst 5000000 quantum 60000", new HtbClass
        {
            Link = A, Handle = new(1, 1), Rate = TcRate.FromBitsPerSecond(40_000_000_000), BurstBytes = 5_000_000, CeilingBurstBytes = 5_000_000, QuantumBytes = 60_000,
        }),
        ("class add dev a parent 1:1 classid 1:10 htb rate 1mbit ceil 8mbit burst 15000 cburst 2000 quantum 1500 prio 3 overhead 24 mpu 64", new HtbClass
        {
            Link = A, Handle = new(1, 0x10), Parent = new(1, 1), BurstBytes = 15_000, CeilingBurstBytes = 2000, QuantumBytes = 1500, Priority = 3,
            Rate = s_megabit with { OverheadBytes = 24, MinPacketBytes = 64 }, Ceiling = new TcRate(1_000_000) { OverheadBytes = 24, MinPacketBytes = 64 },
        }),
        ("class add dev a parent 1:1 classid 1:20 htb rate 1mbit burst 1600 cburst 1600 quantum 2000", new HtbClass { Link = A, Handle = new(1, 0x20), Parent = new(1, 1), Rate = s_megabit, QuantumBytes = 2000 }),
        ("qdisc add dev a parent 1:10 handle 10: tbf rate 1mbit burst 8192 limit 30000 peakrate 2mbit mtu 2048", new TbfQdisc
        {
            Link = A, Handle = new(0x10), Parent = new(1, 0x10), Rate = s_megabit, BurstBytes = 8192, LimitBytes = 30_000, Peak = (new TcRate(250_000), 2048),
        }),
        ("qdisc add dev a parent 1:20 handle 20: pfifo limit 7", new OtherQdisc("pfifo", [.. BitConverter.GetBytes(7)]) { Link = A, Handle = new(0x20), Parent = new(1, 0x20) }),
        ("filter add dev a parent 1: prio 5 protocol ip u32 match ip dst 10.1.0.0/23 match ip protocol 17 0xff match ip dport 80 0xffff classid 1:10", new U32Filter
        {
            Link = A, Parent = new(1), Priority = 5, Protocol = 0x0800, Handle = 0x80000800, Class = new(1, 0x10),
            Keys = [.. U32Key.Destination(IPNetwork.Parse("10.1.0.0/23")), U32Key.Ipv4Protocol(17), U32Key.Ipv4DestinationPort(80)],
        }),
        ("qdisc add dev a clsact", new ClsactQdisc { Link = A }),
        ("filter add dev a ingress prio 6 protocol ipv6 u32 skip_hw match ip6 src fd00:1:2::/47 action mirred egress mirror dev b", new U32Filter
        {
            Link = A, Parent = TcHandle.ClsactIngress, Priority = 6, Protocol = 0x86dd, Handle = 0x80000800, Offload = TcOffload.SkipHardware,
            Keys = U32Key.Source(IPNetwork.Parse("fd00:1:2::/47")), Actions = [new MirredAction(12, MirredMode.EgressMirror)],
        }),
        ("filter add dev a egress prio 7 chain 3 handle 9 bpf bytecode '1,6 0 0 0' classid 1:20", new BpfFilter
        {
            Link = A, Parent = TcHandle.ClsactEgress, Priority = 7, Chain = 3, Handle = 9, DirectAction = false, Class = new(1, 0x20),
            OtherOptions = [new RawAttribute(4, [1, 0]), new RawAttribute(5, [6, 0, 0, 0, 0, 0, 0, 0])],
        }),
    ];

    /// <summary>Kinds that are modules.</summary>
    internal static (string Words, TcObject Value)[] Modules { get; } =
    [
        ("qdisc add dev a root handle 1: htb direct_qlen 1", new HtbQdisc { Link = A, Handle = new(1), DirectQueuePackets = 1 }),
        ("class add dev a parent 1: classid 1:1 htb rate 1mbit burst 1600 cburst 1600 quantum 2000", new HtbClass { Link = A, Handle = new(1, 1), Rate = s_megabit, QuantumBytes = 2000 }),
        ("class add dev a parent 1: classid 1:2 htb rate 1mbit burst 1600 cburst 1600 quantum 2000", new HtbClass { Link = A, Handle = new(1, 2), Rate = s_megabit, QuantumBytes = 2000 }),
        ("qdisc add dev a parent 1:1 handle 2: fq_codel target 5ms interval 100ms limit 99 memory_limit 100000 flows 64 quantum 300 noecn ce_threshold 2ms ce_threshold_selector 0x1/0x3 drop_batch 8", new FqCodelQdisc
        {
            Link = A, Handle = new(2), Parent = new(1, 1), Target = TimeSpan.FromMilliseconds(5), Interval = TimeSpan.FromMilliseconds(100), LimitPackets = 99,
            MemoryLimitBytes = 100_000, Flows = 64, QuantumBytes = 300, Ecn = false, CeThreshold = TimeSpan.FromMilliseconds(2), CeSelector = (1, 3), DropBatchPackets = 8,
        }),
        ("qdisc add dev a parent 1:2 handle 3: netem limit 50 delay 40ms 8ms 25% loss 1% 2% duplicate 3% 4% corrupt 5% 6% reorder 7% 8% gap 5 ecn rate 40gbit -4 53 5", new NetemQdisc
        {
            Link = A, Handle = new(3), Parent = new(1, 2), LimitPackets = 50, Delay = TimeSpan.FromMilliseconds(40), Jitter = TimeSpan.FromMilliseconds(8),
            DelayCorrelation = NetemChance.Percent(25).Probability, Loss = NetemChance.Percent(1, 2), Duplicate = NetemChance.Percent(3, 4), Corrupt = NetemChance.Percent(5, 6),
            Reorder = NetemChance.Percent(7, 8), ReorderGap = 5, Ecn = true, BytesPerSecond = 5_000_000_000, Overhead = (-4, 53, 5),
        }),
        ("filter add dev a parent 1: prio 1 handle 0x10/0xf0 fw classid 1:2", new FwFilter { Link = A, Parent = new(1), Priority = 1, Handle = 0x10, Mask = 0xf0, Class = new(1, 2) }),
        ("qdisc add dev a ingress", new IngressQdisc { Link = A }),
        ("filter add dev a parent ffff: prio 2 handle 1 matchall action police rate 1mbit burst 10000 mtu 9000 conform-exceed drop/pipe action mirred ingress mirror dev b continue action drop", new MatchAllFilter
        {
            Link = A, Parent = new(0xffff), Priority = 2, Handle = 1,
            Actions =
            [
                new PoliceAction(s_megabit, 10_000) { MaxPacketBytes = 9000, Conform = TcVerdict.Pipe },
                new MirredAction(12, MirredMode.IngressMirror) { Verdict = TcVerdict.Continue },
                new VerdictAction(TcVerdict.Drop),
            ],
        }),
    ];

    internal static RtnetlinkBatch Add(RtnetlinkBatch batch, TcObject value) => value switch
    {
        Qdisc qdisc => batch.AddQdisc(qdisc),
        TcClass @class => batch.AddClass(@class),
        _ => batch.AddFilter((TcFilter)value),
    };

    internal static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out TcObject value)
    {
        value = Qdisc.TryParse(message, out Qdisc? qdisc) ? qdisc
            : TcClass.TryParse(message, out TcClass? @class) ? @class
            : TcFilter.TryParse(message, out TcFilter? filter) ? filter : null;
        return value is not null;
    }
}
