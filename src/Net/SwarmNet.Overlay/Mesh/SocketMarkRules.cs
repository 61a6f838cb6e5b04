using SwarmNet.Netlink.NfTables;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The rules of <see cref="ReturnMemory.Sockets"/>, of one family. Every packet of a client gets its entry host as its mark. For TCP that is all: the kernel gives the mark
/// to the socket that it accepts, and to the resets and ICMP errors that it answers with (<see cref="Settings"/>). One UDP socket has many clients, so these are noted:
/// <code>
///   map udp_clients { client . its port . our port : host }     for minutes
///   map udp_crowd   { likewise }                                for seconds, those that found the first one full
///   set udp_hosts   { host . host }                             a rule cannot compare two registers, but it can look a pair up
/// </code>
/// </summary>
internal sealed class SocketMarkRules(NfTable table, ReturnPathOptions options, bool resolvesCollisions)
{
    public const string UdpClients = "udp_clients";
    public const int MaxUdpClients = 65_536;

    /// <summary>Longer than an entry host remembers by default.</summary>
    public static readonly TimeSpan UdpClientLife = TimeSpan.FromMinutes(3);

    private const string UdpCrowd = "udp_crowd";
    private const string UdpHosts = "udp_hosts";

    // A flood fills the first; the second then still has room for 50,000 new clients a second.
    private static readonly (string Name, int Size, TimeSpan Life)[] _maps = [(UdpClients, MaxUdpClients, UdpClientLife), (UdpCrowd, 262_144, TimeSpan.FromSeconds(5))];

    private readonly bool _isIPv6 = table.Family == NfFamily.Ip6;

    /// <summary>What must be 1 (Documentation/networking/ip-sysctl.rst); the first counts for IPv6 too.</summary>
    public static IReadOnlyList<string> Settings { get; } = ["net.ipv4.tcp_fwmark_accept", "net.ipv4.fwmark_reflect", "net.ipv6.fwmark_reflect"];

    private NfRegister BehindAddress => _isIPv6 ? R4 : R1;

    /// <summary>Whether packets fill this set.</summary>
    public static bool IsFilledByRules(string set) => set is UdpClients or UdpCrowd or UdpHosts;

    public void Define(NfTablesBatch batch)
    {
        NfType client = NfType.Concat(_isIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address, NfType.InetService, NfType.InetService);
        foreach ((string name, int size, TimeSpan life) in _maps)
        {
            batch.AddSet(table, new NfSet { Name = name, Key = client, Data = NfType.Mark, Flags = NfSetFlags.Timeout | NfSetFlags.Eval, Timeout = life, Size = size });
        }

        batch.AddSet(table, new NfSet { Name = UdpHosts, Key = NfType.Concat(NfType.Mark, NfType.Mark), Flags = NfSetFlags.Timeout | NfSetFlags.Eval, Timeout = UdpClientLife, Size = MaxUdpClients })
            .AddChain(table, "udp_question")
            .AddChain(table, "udp_answer")
            .AddChain(table, "udp_source")
            .AddBaseChain(table, "prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Mangle)
            // Before connection tracking, where somebody else has turned that on: it would take an answer from another address for a flow of its own.
            .AddBaseChain(table, "output", NfChainType.Route, NfHook.Output, NfPriority.Raw);

        if (resolvesCollisions)
        {
            CollisionRules.AddTranslatedRequests(batch, table, options).Goto("udp_question");
            batch.AddChain(table, "udp_arrived").AddRule(table, "udp_arrived").ConntrackDirection(NfCtDirection.Original).Accept();
            batch.AddRule(table, "udp_arrived").Goto("udp_question");
        }

        NfRule arrived = batch.AddRule(table, "prerouting").FromIngress(options);
        arrived = _isIPv6 ? arrived.Destination(MeshAddress.Of(options.Address)) : arrived;
        arrived.FromHost().EntryHost(R0).SetMeta(NfMetaKey.Mark, R0).Udp.Goto(resolvesCollisions ? "udp_arrived" : "udp_question");
        batch.AddRule(table, "output").Udp.Goto("udp_answer");
        DefineQuestions(batch);
        DefineAnswers(batch);
    }

    private void DefineQuestions(NfTablesBatch batch)
    {
        Rule().Meta(NfMetaKey.Mark, R0).Meta(NfMetaKey.Mark, R1).DynamicSet(NfDynamicSetOperation.Update, UdpHosts, R0).End();
        foreach ((string map, _, _) in _maps)
        {
            // An update keeps an element's data: a client that asks another host now is forgotten first.
            Sender(Sender(Rule()).Lookup(map, R0, R8).SetMeta(NfMetaKey.Mark, R8).Meta(NfMetaKey.Mark, R0).EntryHost(R1).InSet(UdpHosts, R0, invert: true))
                .Meta(NfMetaKey.Mark, R8).DynamicSet(NfDynamicSetOperation.Delete, map, R0, R8).End();
        }

        Rule().EntryHost(R0).SetMeta(NfMetaKey.Mark, R0).End();
        foreach ((string map, _, _) in _maps)
        {
            // The rule ends before its verdict when the map is full.
            Sender(Rule()).Meta(NfMetaKey.Mark, R8).DynamicSet(NfDynamicSetOperation.Update, map, R0, R8).Accept();
        }

        NfRule Rule() => batch.AddRule(table, "udp_question");
    }

    private void DefineAnswers(NfTablesBatch batch)
    {
        foreach ((string map, _, _) in _maps)
        {
            Receiver(Receiver(batch.AddRule(table, "udp_answer")).Lookup(map, R0, R8).SetMeta(NfMetaKey.Mark, R8))
                .Meta(NfMetaKey.Mark, R8).DynamicSet(NfDynamicSetOperation.Update, map, R0, R8).Goto("udp_source");
        }

        // An unbound socket sends from the address of its default route.
        byte[] address = Address();
        int offset = _isIPv6 ? 8 : 12;
        batch.AddRule(table, "udp_source").Payload(NfPayloadBase.Network, offset, address.Length, R0).Compare(R0, NfCompare.NotEqual, address)
            .Immediate(R0, address).SetPayload(R0, NfPayloadBase.Network, offset, address.Length, _isIPv6 ? new NfChecksum(NfChecksumType.None, 0, PseudoHeader: true) : NfChecksum.Ipv4Address)
            .End();
    }

    private byte[] Address() => (_isIPv6 ? MeshAddress.Of(options.Address) : options.Address).GetAddressBytes();

    private NfRule Sender(NfRule rule) => (_isIPv6 ? rule.Ipv6Source(R0) : rule.Ipv4Source(R0)).SourcePort(BehindAddress).DestinationPort(BehindAddress + 1);

    private NfRule Receiver(NfRule rule) => (_isIPv6 ? rule.Ipv6Destination(R0) : rule.Ipv4Destination(R0)).DestinationPort(BehindAddress).SourcePort(BehindAddress + 1);
}
