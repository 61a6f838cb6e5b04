using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Firewall;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The table that hides a repeated FIN from connection tracking, which would take it for the other side's
/// (net/netfilter/nf_conntrack_proto_tcp.c, <c>sFW → sLA</c>). A client's loss probe often repeats its FIN, so a half-closed connection
/// would get the short TIME-WAIT of a busy host while its answer is still due. The receiver gets the segment unchanged. Pure.
/// </summary>
internal static class RepeatedFinRules
{
    public static readonly NfTable Table = new(NfFamily.Inet, TrackingPolicy.ClosingTableName);

    private const uint HiddenTag = 0xfffe_5364;
    private const int FlagsOffset = 13, UrgentPointerOffset = 18, MaxSenders = 1 << 20;

    public static NfTablesBatch Define()
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(Table).AddChain(Table, "edge");
        DefineFamily(batch, isIPv6: false);
        DefineFamily(batch, isIPv6: true);
        foreach ((string name, NfHook hook) in new[] { ("prerouting", NfHook.Prerouting), ("output", NfHook.Output) })
        {
            batch.AddBaseChain(Table, $"{name}_hide", NfChainType.Filter, hook, NfPriority.ConnectionTracking - 1)
                .AddRule(Table, $"{name}_hide").Tcp.Not.TcpFlags(0, NfTcpFlags.Syn | NfTcpFlags.Fin).Goto("edge");
            batch.AddBaseChain(Table, $"{name}_restore", NfChainType.Filter, hook, NfPriority.ConnectionTracking + 1);
            SetFin(batch.AddRule(Table, $"{name}_restore").HasTag(HiddenTag).Tcp, isSet: true).SetTag(0).End();
        }

        return batch;
    }

    private static void DefineFamily(NfTablesBatch batch, bool isIPv6)
    {
        (string set, NfType address) = isIPv6 ? ("closed6", NfType.Ipv6Address) : ("closed", NfType.Ipv4Address);
        batch.AddSet(Table, new NfSet
        {
            Name = set,
            Key = NfType.Concat(NfType.InetService, NfType.InetService, address, address),
            Flags = NfSetFlags.Timeout | NfSetFlags.Eval,
            Timeout = TimeSpan.FromSeconds(TrackingRules.TimeWaitSeconds),
            Size = MaxSenders,
        });

        // A new connection may have the ports of one that has just ended.
        Sender(NfTcpFlags.Syn).DynamicSet(NfDynamicSetOperation.Delete, set, R0).Accept();
        NfRule repeated = Sender(NfTcpFlags.Fin).InSet(set, R0);
        SetFin(repeated.Payload(NfPayloadBase.Transport, UrgentPointerOffset, 2, R0).Equal(R0, [0, 0]), isSet: false)
            .SetTag(HiddenTag).End();
        Load(Rule().Tcp).DynamicSet(NfDynamicSetOperation.Update, set, R0).Accept();

        NfRule Rule() => isIPv6 ? batch.AddRule(Table, "edge").Ipv6 : batch.AddRule(Table, "edge").Ipv4;

        NfRule Sender(NfTcpFlags flag) => Load(Rule().Tcp.TcpFlags(flag, flag));

        NfRule Load(NfRule rule) => isIPv6
            ? rule.SourcePort(R0).DestinationPort(R1).Ipv6Source(R2).Ipv6Destination(R6)
            : rule.SourcePort(R0).DestinationPort(R1).Ipv4Source(R2).Ipv4Destination(R3);
    }

    /// <summary>
    /// The bit moves to the unused urgent pointer and back, so the checksum stays valid. Kernels update a checksum only for whole words,
    /// and newer ones refuse to write the word of the flags, which also has the header's length.
    /// </summary>
    private static NfRule SetFin(NfRule rule, bool isSet) => rule.Payload(NfPayloadBase.Transport, FlagsOffset, 1, R0)
        .Bitwise(R0, R0, [0xfe], [isSet ? (byte)1 : (byte)0]).SetPayload(R0, NfPayloadBase.Transport, FlagsOffset, 1)
        .Immediate(R0, [0, isSet ? (byte)0 : (byte)1]).SetPayload(R0, NfPayloadBase.Transport, UrgentPointerOffset, 2);
}
