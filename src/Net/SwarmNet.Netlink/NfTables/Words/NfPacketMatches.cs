using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Words for what is in a packet's headers: protocols, addresses, ports. See <see cref="NfMatches"/>.</summary>
public static class NfPacketMatches
{
    private const byte Icmp = 1;
    private const byte Icmp6 = 58;

    extension(NfRule rule)
    {
        /// <summary>Turns the next match into its opposite (nft: <c>!=</c>). The tests of protocols that the match needs stay as they are.</summary>
        public NfRule Not
        {
            get
            {
                rule.Context.IsNegated ^= true;
                return rule;
            }
        }

        /// <summary><c>meta nfproto ipv4</c>, or <c>meta protocol ip</c> where frames are seen.</summary>
        public NfRule Ipv4 => NfProtocols.Network(rule, NfFamily.Ip, rule.Context.TakeComparison());

        /// <summary><c>meta nfproto ipv6</c>, or <c>meta protocol ip6</c> where frames are seen.</summary>
        public NfRule Ipv6 => NfProtocols.Network(rule, NfFamily.Ip6, rule.Context.TakeComparison());

        /// <summary><c>meta protocol arp</c>, in bridge and netdev tables.</summary>
        public NfRule Arp => NfProtocols.Network(rule, NfFamily.Arp, rule.Context.TakeComparison());

        /// <summary><c>meta l4proto tcp</c>.</summary>
        public NfRule Tcp => rule.Protocol(6);

        /// <summary><c>meta l4proto udp</c>.</summary>
        public NfRule Udp => rule.Protocol(17);

        /// <summary><c>meta l4proto sctp</c>.</summary>
        public NfRule Sctp => rule.Protocol(132);
    }

    /// <summary><c>meta l4proto 47</c>: an IP protocol by its number.</summary>
    public static NfRule Protocol(this NfRule rule, byte number) => NfProtocols.Transport(rule, number, rule.Context.TakeComparison());

    /// <summary><c>ip saddr 10.0.0.1</c>, or <c>ip6 saddr</c>.</summary>
    public static NfRule Source(this NfRule rule, IPAddress address) => rule.Is(SourceOf(FamilyOf(address)), Bytes(address, stackalloc byte[16]));

    /// <summary><c>ip daddr 10.0.0.1</c>, or <c>ip6 daddr</c>.</summary>
    public static NfRule Destination(this NfRule rule, IPAddress address) =>
        rule.Is(DestinationOf(FamilyOf(address)), Bytes(address, stackalloc byte[16]));

    /// <summary><c>ip saddr 10.0.0.0/8</c>, or <c>ip6 saddr</c>.</summary>
    public static NfRule SourceIn(this NfRule rule, IPNetwork network) => Prefix(rule, SourceOf(FamilyOf(network.BaseAddress)), network);

    /// <summary><c>ip daddr 10.0.0.0/8</c>, or <c>ip6 daddr</c>.</summary>
    public static NfRule DestinationIn(this NfRule rule, IPNetwork network) => Prefix(rule, DestinationOf(FamilyOf(network.BaseAddress)), network);

    /// <summary><c>ip saddr 10.0.0.1-10.0.0.9</c>: both ends are inside.</summary>
    public static NfRule SourceIn(this NfRule rule, IPAddress first, IPAddress last) =>
        rule.Between(SourceOf(FamilyOf(first)), Bytes(first, stackalloc byte[16]), Bytes(last, stackalloc byte[16]));

    /// <summary><c>ip daddr 10.0.0.1-10.0.0.9</c>: both ends are inside.</summary>
    public static NfRule DestinationIn(this NfRule rule, IPAddress first, IPAddress last) =>
        rule.Between(DestinationOf(FamilyOf(first)), Bytes(first, stackalloc byte[16]), Bytes(last, stackalloc byte[16]));

    /// <summary><c>ip saddr @set</c>. Where the table sees both versions of IP, say <c>Ipv4</c> or <c>Ipv6</c> first.</summary>
    public static NfRule SourceIn(this NfRule rule, string set) => rule.In(set, SourceOf(KnownVersion(rule, set)));

    /// <summary><c>ip daddr @set</c>. Where the table sees both versions of IP, say <c>Ipv4</c> or <c>Ipv6</c> first.</summary>
    public static NfRule DestinationIn(this NfRule rule, string set) => rule.In(set, DestinationOf(KnownVersion(rule, set)));

    /// <summary><c>tcp sport 1024-65535</c>, after the protocol: both ends are inside.</summary>
    public static NfRule SourcePortIn(this NfRule rule, ushort first, ushort last) => Ports(rule, NfField.SourcePort, first, last);

    /// <summary><c>tcp dport 8000-8099</c>, after the protocol: both ends are inside.</summary>
    public static NfRule DestinationPortIn(this NfRule rule, ushort first, ushort last) => Ports(rule, NfField.DestinationPort, first, last);

    /// <summary><c>tcp sport @set</c>, after the protocol.</summary>
    public static NfRule SourcePortIn(this NfRule rule, string set) => rule.In(set, NfField.SourcePort);

    /// <summary><c>tcp dport @set</c>, after the protocol.</summary>
    public static NfRule DestinationPortIn(this NfRule rule, string set) => rule.In(set, NfField.DestinationPort);

    /// <summary><c>tcp flags syn / syn,ack</c>: of the flags in <paramref name="mask"/>, just <paramref name="flags"/> are set.</summary>
    public static NfRule TcpFlags(this NfRule rule, NfTcpFlags flags, NfTcpFlags mask) =>
        Within(rule, null, 6).Is(NfField.Payload(NfPayloadBase.Transport, 13, 1), (ulong)flags, (ulong)mask);

    /// <summary><c>icmp type 8</c> (RFC 792).</summary>
    public static NfRule IcmpType(this NfRule rule, byte type) =>
        Within(rule, NfFamily.Ip, Icmp).Is(NfField.Payload(NfPayloadBase.Transport, 0, 1), type);

    /// <summary><c>icmpv6 type 128</c> (RFC 4443).</summary>
    public static NfRule Icmp6Type(this NfRule rule, byte type) =>
        Within(rule, NfFamily.Ip6, Icmp6).Is(NfField.Payload(NfPayloadBase.Transport, 0, 1), type);

    internal static NfFamily FamilyOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? NfFamily.Ip : NfFamily.Ip6;

    internal static ReadOnlySpan<byte> Bytes(IPAddress address, Span<byte> buffer)
    {
        address.TryWriteBytes(buffer, out int length);
        return buffer[..length];
    }

    private static NfField SourceOf(NfFamily version) => version == NfFamily.Ip ? NfField.Ipv4Source : NfField.Ipv6Source;

    private static NfField DestinationOf(NfFamily version) => version == NfFamily.Ip ? NfField.Ipv4Destination : NfField.Ipv6Destination;

    private static NfFamily KnownVersion(NfRule rule, string set) =>
        rule.Context.Network ?? throw rule.Context.Mistake($"does not say which kind of addresses the set {set} has: say Ipv4 or Ipv6 first");

    /// <summary>Tests protocols; a Not goes on waiting.</summary>
    private static NfRule Within(NfRule rule, NfFamily? network, byte protocol)
    {
        bool negated = rule.Context.TakeComparison() != NfCompare.Equal;
        NfProtocols.Transport(network is { } version ? NfProtocols.Network(rule, version) : rule, protocol);
        return negated ? rule.Not : rule;
    }

    private static NfRule Ports(NfRule rule, NfField field, ushort first, ushort last) =>
        rule.Between(field, [(byte)(first >> 8), (byte)first], [(byte)(last >> 8), (byte)last]);

    private static NfRule Prefix(NfRule rule, NfField field, IPNetwork network)
    {
        ReadOnlySpan<byte> address = Bytes(network.BaseAddress, stackalloc byte[16]);
        (int bytes, int bits) = Math.DivRem(network.PrefixLength, 8);
        if (bytes > 0 && bits == 0)
        {
            // Whole bytes need no mask.
            return rule.Is(field.First(bytes), address[..bytes]);
        }

        Span<byte> mask = stackalloc byte[address.Length];
        mask[..bytes].Fill(0xff);
        mask[bytes] = (byte)(0xff00 >> bits);
        return rule.Masked(field, address, mask);
    }
}
