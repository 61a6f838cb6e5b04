using SwarmNet.Netlink.NfTables;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Firewall;

/// <summary>
/// How an <see cref="InputGate"/> and the tables that translate ports tell each other of a flow's first packet. The tag is the packet's
/// priority, because other programs route by its mark. Without a gate no packet has a tag, and a table that knows no tags ignores them.
/// <code>
///   gate: Unjudged → table: Deferred, not translated → the host's input rules → gate: Admitted, sent back → table: translated
/// </code>
/// </summary>
internal static class GateTags
{
    public const uint Unjudged = 0xfffe_5360, UnjudgedAndMarked = Unjudged | 1, Deferred = 0xfffe_5362, Admitted = 0xfffe_5363;

    /// <summary>The chain to which a table sends an unjudged packet that it would translate.</summary>
    public const string DeferChain = "defer";

    public static NfRule HasTag(this NfRule rule, uint tag) => rule.Meta(NfMetaKey.Priority, R0).Equal(R0, BitConverter.GetBytes(tag));

    public static NfRule SetTag(this NfRule rule, uint tag) =>
        rule.Immediate(R0, BitConverter.GetBytes(tag)).SetMeta(NfMetaKey.Priority, R0);

    public static NfRule IsUnjudged(this NfRule rule) => rule.Meta(NfMetaKey.Priority, R0)
        .Bitwise(R0, R0, BitConverter.GetBytes(~1u), new byte[sizeof(uint)]).Equal(R0, BitConverter.GetBytes(Unjudged));

    /// <summary>Adds <see cref="DeferChain"/>. Translating a packet to its own destination keeps later NAT chains from it.</summary>
    public static NfTablesBatch AddDeferChain(this NfTablesBatch batch, NfTable table)
    {
        batch.AddChain(table, DeferChain).AddRule(table, DeferChain).HasTag(UnjudgedAndMarked).SetConntrackMark(InputGate.Mark).End();
        NfRule rule = batch.AddRule(table, DeferChain).SetTag(Deferred);
        return (table.Family == NfFamily.Ip ? rule.Ipv4Destination(R0) : rule.Ipv6Destination(R0))
            .DestinationNat(R0, family: table.Family).End();
    }
}
