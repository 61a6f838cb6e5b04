using System.Net;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// Words for what a rule does; see <see cref="NfMatches"/>. Those that decide about the packet finish the rule, take its comment and return
/// the batch. A rule that decides nothing is finished by <see cref="NfRule.End"/>.
/// </summary>
public static class NfStatements
{
    /// <summary><c>counter name "web"</c>: counts in a <see cref="NfObject.Counter"/> of the table.</summary>
    public static NfRule Counter(this NfRule rule, string name) => rule.Object(NfObjectType.Counter, name);

    /// <summary><c>log prefix "ssh "</c>: to the kernel's log, as a warning.</summary>
    public static NfRule Log(this NfRule rule, string prefix) => rule.Log(new NfLog { Prefix = prefix });

    /// <summary><c>limit rate 10/second burst 5 packets</c>: goes on up to the rate; after <c>Not</c>, above it.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="packets">How many in each period.</param>
    /// <param name="per">The period: whole seconds.</param>
    /// <param name="burst">How many may come at once.</param>
    public static NfRule Limit(this NfRule rule, ulong packets, TimeSpan per, uint burst = 5)
    {
        ArgumentOutOfRangeException.ThrowIfZero(packets);
        ArgumentOutOfRangeException.ThrowIfZero(burst);
        if (per <= TimeSpan.Zero || per.Ticks % TimeSpan.TicksPerSecond != 0)
        {
            throw new ArgumentOutOfRangeException(nameof(per), per, "The period of a rate is one or more whole seconds.");
        }

        return rule.Limit(new NfLimit(packets, (ulong)per.TotalSeconds) { Burst = burst, Over = rule.Context.TakeComparison() != NfCompare.Equal });
    }

    /// <summary><c>meta mark set 5</c>; the bits outside of <paramref name="mask"/> stay.</summary>
    public static NfRule SetMark(this NfRule rule, uint mark, uint mask = uint.MaxValue) =>
        Changed(rule, NfField.Mark, mark, mask).SetMeta(NfMetaKey.Mark, R0);

    /// <summary><c>ct mark set 5</c>; the bits outside of <paramref name="mask"/> stay.</summary>
    public static NfRule SetConntrackMark(this NfRule rule, uint mark, uint mask = uint.MaxValue) =>
        Changed(rule, NfField.ConntrackMark, mark, mask).SetConntrack(NfCtKey.Mark, R0);

    /// <summary><c>update @set { ip saddr }</c>: puts the key into a set with <see cref="NfSetFlags.Eval"/>, or starts its timeout again.</summary>
    public static NfRule Update(this NfRule rule, string set, params ReadOnlySpan<NfField> key) =>
        NfProtocols.Load(rule, key).DynamicSet(NfDynamicSetOperation.Update, set, R0);

    /// <summary><c>tproxy to :3128</c>, after <c>Tcp</c> or <c>Udp</c>: hands the packet to a transparent socket as it is, and goes on when there is one.</summary>
    public static NfRule TransparentProxyTo(this NfRule rule, ushort port, IPAddress? address = null)
    {
        // NFPROTO_UNSPEC: of either version.
        NfFamily family = address is null ? rule.Context.Network ?? 0 : LoadAddress(rule, address);
        return rule.TransparentProxy(family, address is null ? null : R0, LoadPort(rule, port, address is null ? R0 : R4));
    }

    /// <summary><c>accept</c>.</summary>
    public static NfTablesBatch Accept(this NfRule rule, string? comment = null) => rule.Verdict(NfVerdict.Accept).End(comment);

    /// <summary><c>drop</c>.</summary>
    public static NfTablesBatch Drop(this NfRule rule, string? comment = null) => rule.Verdict(NfVerdict.Drop).End(comment);

    /// <summary><c>return</c>.</summary>
    public static NfTablesBatch Return(this NfRule rule, string? comment = null) => rule.Verdict(NfVerdict.Return).End(comment);

    /// <summary><c>jump chain</c>: goes on there, and comes back.</summary>
    public static NfTablesBatch Jump(this NfRule rule, string chain, string? comment = null) => rule.Verdict(NfVerdict.Jump, chain).End(comment);

    /// <summary><c>goto chain</c>: goes on there, and does not come back.</summary>
    public static NfTablesBatch Goto(this NfRule rule, string chain, string? comment = null) => rule.Verdict(NfVerdict.Goto, chain).End(comment);

    /// <summary><c>tcp dport vmap @map</c>: does what a map of verdicts holds for the key; without an entry the next rule follows.</summary>
    public static NfTablesBatch VerdictOf(this NfRule rule, string map, ReadOnlySpan<NfField> key, string? comment = null) =>
        NfProtocols.Load(rule, key).Lookup(map, R0, NfRegister.Verdict).End(comment);

    /// <summary><c>reject</c>: drops, and answers with the error of ICMP or ICMPv6 that says <paramref name="reason"/>.</summary>
    public static NfTablesBatch Reject(this NfRule rule, NfRejectReason reason = NfRejectReason.PortUnreachable, string? comment = null)
    {
        // Codes of "destination unreachable", RFC 792 with RFC 1812 §5.2.7.1, and RFC 4443 §3.1.
        (byte v4, byte v6) = reason switch
        {
            NfRejectReason.NoRoute => ((byte)0, (byte)0),
            NfRejectReason.PortUnreachable => ((byte)3, (byte)4),
            NfRejectReason.HostUnreachable => ((byte)1, (byte)3),
            NfRejectReason.Prohibited => ((byte)13, (byte)1),
            _ => throw new ArgumentOutOfRangeException(nameof(reason), reason, "There is no such reason."),
        };
        return (rule.Context.Network is { } network
            ? rule.Reject(NfRejectType.Icmp, network == NfFamily.Ip6 ? v6 : v4)
            : rule.Reject(NfRejectType.IcmpAny, (byte)reason)).End(comment);
    }

    /// <summary><c>reject with tcp reset</c>; for TCP only.</summary>
    public static NfTablesBatch RejectWithReset(this NfRule rule, string? comment = null) => NfProtocols.Transport(rule, 6).Reject(tcpReset: true).End(comment);

    /// <summary><c>dnat to 10.0.0.1:80</c>; a port comes after its protocol.</summary>
    public static NfTablesBatch DestinationNatTo(this NfRule rule, IPAddress address, ushort? port = null, NfNatFlags flags = default, string? comment = null) =>
        rule.Nat(destination: true, LoadAddress(rule, address), R0, null, LoadPort(rule, port, R4), null, flags).End(comment);

    /// <summary><c>snat to 10.0.0.1</c>; a port comes after its protocol.</summary>
    public static NfTablesBatch SourceNatTo(this NfRule rule, IPAddress address, ushort? port = null, NfNatFlags flags = default, string? comment = null) =>
        rule.Nat(destination: false, LoadAddress(rule, address), R0, null, LoadPort(rule, port, R4), null, flags).End(comment);

    /// <summary><c>masquerade</c>: the source becomes the address of the interface that the packet leaves by.</summary>
    public static NfTablesBatch Masquerade(this NfRule rule, NfNatFlags flags = default, string? comment = null) => rule.Masquerade(null, null, flags).End(comment);

    /// <summary><c>redirect to :8080</c>, after the protocol: to this namespace itself.</summary>
    public static NfTablesBatch RedirectTo(this NfRule rule, ushort port, string? comment = null) => rule.Redirect(LoadPort(rule, port, R0)).End(comment);

    /// <summary><c>queue to 3-5</c>: a program that listens to the queue decides (nfnetlink_queue).</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="first">Number of the queue.</param>
    /// <param name="count">Flows are spread over so many queues, from the first on.</param>
    /// <param name="flags">Without <see cref="NfQueueFlags.Bypass"/>, packets are dropped while nobody listens.</param>
    /// <param name="comment">Of the rule.</param>
    public static NfTablesBatch QueueTo(this NfRule rule, ushort first, ushort count = 1, NfQueueFlags flags = default, string? comment = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, ushort.MaxValue + 1 - first);
        return rule.Queue(first, count, flags).End(comment);
    }

    private static NfRule Changed(NfRule rule, NfField field, uint value, uint mask)
    {
        NfMatches.RequireInside(value, mask);
        ReadOnlySpan<byte> bytes = NfMatches.Number(field, value, stackalloc byte[8]);
        return mask == uint.MaxValue
            ? rule.Immediate(R0, bytes)
            : field.Load(rule, R0).Bitwise(R0, R0, NfMatches.Number(field, ~mask, stackalloc byte[8]), bytes);
    }

    // No test of the version: in an inet table the kernel applies the statement to packets of the address's version only.
    private static NfFamily LoadAddress(NfRule rule, IPAddress address)
    {
        NfFamily family = NfPacketMatches.FamilyOf(address);
        rule.Context.RequirePossible(family);
        rule.Immediate(R0, NfPacketMatches.Bytes(address, stackalloc byte[16]));
        return family;
    }

    private static NfRegister? LoadPort(NfRule rule, ushort? port, NfRegister to)
    {
        if (port is not { } number)
        {
            return null;
        }

        rule.Context.RequirePorts();
        rule.Immediate(to, [(byte)(number >> 8), (byte)number]);
        return to;
    }
}
