using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// What the rules have in common that do the work of <see cref="CollisionRules"/> without connection tracking, which would slow down all
/// of the server's networks. A flow is the client's address, its port and the server's port. Pure.
/// </summary>
internal abstract class CollisionTable(NfTablesBatch batch, NfTable table, ProtocolType protocol)
{
    /// <summary>A table of their own, which an earlier release leaves alone.</summary>
    public const string TableName = "swarmnet_collisions";

    /// <summary>Pairs of one host with itself. A rule cannot compare two registers, but it can look a pair up.</summary>
    protected const string Hosts = "hosts";

    protected const int AttemptsPerRound = 8;
    protected const NfRegister Data = R8;

    private const int MaxEntries = 262_144;
    private const uint FirstPort = 1024;

    protected enum Sender : byte
    {
        Client,
        Server,
    }

    /// <summary>Earlier kernels may leak a socket in TIME-WAIT when a rule asks for its mark (CVE-2024-46855).</summary>
    public static bool AreSupported => Environment.OSVersion.Version >= new Version(6, 11);

    protected NfTablesBatch Batch => batch;

    protected NfTable Table => table;

    protected bool IsIPv6 => table.Family == NfFamily.Ip6;

    protected NfRegister ClientPort => IsIPv6 ? R4 : R1;

    protected NfRegister AfterFlow => ClientPort + 2;

    protected NfType[] FlowKey => [IsIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address, NfType.InetService, NfType.InetService];

    /// <summary>Adds all sets, chains and rules to a table that has no chains.</summary>
    public static NfTablesBatch Define(NfTablesBatch batch, NfTable table, ReturnPathOptions options)
    {
        new TcpCollisionRules(batch, table, options).Define();
        if (!options.IsTcpOnly)
        {
            new UdpCollisionRules(batch, table, options).Define();
        }

        return batch;
    }

    /// <summary>The value passes through the mark, because nft(8) aborts when it lists an entry that is made from a lookup.</summary>
    protected static NfRule LookUpIntoMark(NfRule rule, string map, NfRegister to) =>
        rule.Lookup(map, R0, to).SetMeta(NfMetaKey.Mark, to).Meta(NfMetaKey.Mark, to);

    protected static NfRule IsOtherHost(NfRule hostInR0) => hostInR0.EntryHost(R1).InSet(Hosts, R0, invert: true);

    protected NfRule Rule(string chain) => batch.AddRule(table, chain);

    protected void AddChains(params string[] chains) => Array.ForEach(chains, chain => batch.AddChain(table, chain));

    protected void AddSet(string name, NfType[] key, NfType? data, TimeSpan timeout) => batch.AddSet(table, new NfSet
    {
        Name = name,
        Key = NfType.Concat(key),
        Data = data,
        Flags = NfSetFlags.Timeout | NfSetFlags.Eval,
        Timeout = timeout,
        Size = MaxEntries,
    });

    /// <summary>Loads the packet's flow into the registers from R0 on.</summary>
    protected NfRule Flow(NfRule rule, Sender sender = Sender.Client) => sender == Sender.Client
        ? (IsIPv6 ? rule.Ipv6Source(R0) : rule.Ipv4Source(R0)).SourcePort(ClientPort).DestinationPort(ClientPort + 1)
        : (IsIPv6 ? rule.Ipv6Destination(R0) : rule.Ipv4Destination(R0)).DestinationPort(ClientPort).SourcePort(ClientPort + 1);

    /// <summary>Writes the port in <see cref="Data"/> into the packet.</summary>
    protected NfRule SetClientPort(NfRule rule, Sender sender)
    {
        // Only this kind of update leaves a datagram without a checksum as it is (nft_payload_l4csum_update).
        NfChecksum checksum = protocol == ProtocolType.Udp ? new(NfChecksumType.None, 0, PseudoHeader: true) : NfChecksum.Tcp;
        return rule.SetPayload(Data, NfPayloadBase.Transport, sender == Sender.Client ? 0 : 2, 2, checksum);
    }

    protected NfRule SetRandomPort(NfRule rule) => SetClientPort(
        rule.NumberGenerator(Data, 65_536 - FirstPort, random: true, FirstPort).ByteOrder(Data, Data, 2, 2, toNetwork: true),
        Sender.Client);

    /// <summary>Records the packet's port as the translation of the client's own, which is in the mark, and puts that one back.</summary>
    protected NfRule AddTranslation(NfRule rule, string original, string translated)
    {
        rule = Flow(rule).Meta(NfMetaKey.Mark, Data).DynamicSet(NfDynamicSetOperation.Add, original, R0, Data);
        rule = Flow(rule).Meta(NfMetaKey.Mark, ClientPort).EntryHost(AfterFlow).SourcePort(Data)
            .DynamicSet(NfDynamicSetOperation.Add, translated, R0, Data);
        return SetClientPort(rule.Meta(NfMetaKey.Mark, Data), Sender.Client);
    }

    /// <summary>Sets the timeout of a translation. The packet has the translated port, and the entry host as its mark.</summary>
    protected NfRule RenewTranslation(NfRule rule, Sender sender, string original, string translated, TimeSpan timeout)
    {
        var milliseconds = (ulong)timeout.TotalMilliseconds;
        rule = LookUpIntoMark(Flow(rule, sender).Meta(NfMetaKey.Mark, AfterFlow), original, Data)
            .DynamicSet(NfDynamicSetOperation.Update, original, R0, Data, milliseconds);
        rule = sender == Sender.Client ? rule.SourcePort(Data) : rule.DestinationPort(Data);
        return rule.Meta(NfMetaKey.Mark, ClientPort).SetMeta(NfMetaKey.Mark, AfterFlow)
            .DynamicSet(NfDynamicSetOperation.Update, translated, R0, Data, milliseconds);
    }

    /// <summary>Changes the client's port in errors that quote a packet without IP options (RFC 792, RFC 4443 §3).</summary>
    protected void TranslateIcmpErrors(string chain, Sender quoted, string map)
    {
        const int Quote = 8, ChecksumOffset = 2;
        (int protocolField, int source, int length) = IsIPv6 ? (Quote + 6, Quote + 8, 16) : (Quote + 9, Quote + 12, 4);
        int ports = source + (2 * length);
        (int client, int clientPort, int serverPort) =
            quoted == Sender.Client ? (source, ports, ports + 2) : (source + length, ports + 2, ports);

        // Destination unreachable, packet too big and time exceeded.
        foreach (byte type in IsIPv6 ? (byte[])[1, 2, 3] : [3, 11])
        {
            NfRule error = IsIPv6 ? Rule(chain).Icmp6Type(type) : Rule(chain).IcmpType(type);
            error = error.Is(NfField.Payload(NfPayloadBase.Transport, protocolField, 1), (byte)protocol)
                .Payload(NfPayloadBase.Transport, client, length, R0)
                .Payload(NfPayloadBase.Transport, clientPort, 2, ClientPort)
                .Payload(NfPayloadBase.Transport, serverPort, 2, ClientPort + 1);
            (quoted == Sender.Server ? error.EntryHost(AfterFlow) : error).Lookup(map, R0, Data)
                .SetPayload(Data, NfPayloadBase.Transport, clientPort, 2, new NfChecksum(NfChecksumType.Internet, ChecksumOffset)).End();
        }
    }
}
