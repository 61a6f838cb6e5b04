using SwarmNet.Netlink.NfTables;
using static SwarmNet.Netlink.NfTables.NfDynamicSetOperation;
using static SwarmNet.Netlink.NfTables.NfRegister;
using static SwarmNet.Netlink.NfTables.NfTcpFlags;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Does for TCP what <see cref="CollisionRules"/> do, without connection tracking, which would slow down all of the server's networks.
/// An open connection has its entry host in its socket's mark, so only handshakes, ends and translated connections need an entry. A flow
/// is the client's address, its port and the server's port. Pure.
/// <code>
///   map owners     { flow : host }                during a handshake and in TIME-WAIT
///   map translated { flow . host : port }         the port that the server sees
///   map original   { translated flow : port }     the client's own port
///   set finished   { translated flow . sender }   who has sent a FIN
///   set hosts      { host . host }                a rule cannot compare two registers, but it can look a pair up
/// </code>
/// </summary>
internal sealed class TcpCollisionRules(NfTable table, ReturnPathOptions options)
{
    /// <summary>A table of their own, which an earlier release leaves alone.</summary>
    public const string TableName = "swarmnet_collisions";

    private const string Owners = "owners", Translated = "translated", Original = "original", Finished = "finished", Hosts = "hosts";
    private const int MaxEntries = 262_144, AttemptsPerRound = 8;
    private const uint FirstPort = 1024;
    private const NfRegister Data = R8;

    // A little longer than TIME-WAIT (TCP_TIMEWAIT_LEN). The others are the defaults of connection tracking.
    private static readonly TimeSpan s_ownerTimeout = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan s_openTimeout = TimeSpan.FromDays(5);
    private static readonly TimeSpan s_halfOpenTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_closedTimeout = TimeSpan.FromSeconds(10);

    private readonly NfTablesBatch _batch = new();
    private readonly bool _isIPv6 = table.Family == NfFamily.Ip6;

    private enum Sender : byte
    {
        Client,
        Server,
    }

    /// <summary>Earlier kernels may leak a socket in TIME-WAIT when a rule asks for its mark (CVE-2024-46855).</summary>
    public static bool AreSupported => Environment.OSVersion.Version >= new Version(6, 11);

    private NfRegister ClientPort => _isIPv6 ? R4 : R1;

    private NfRegister AfterFlow => ClientPort + 2;

    public NfTablesBatch Define()
    {
        _batch.ReplaceTable(table)
            .AddBaseChain(table, "prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.Raw)
            .AddBaseChain(table, "postrouting", NfChainType.Filter, NfHook.Postrouting, NfPriority.SourceNat + 1);
        string[] chains =
            ["request", "reply", "icmp_error", "claim", "collide", "take_port", "translate", "renew_request", "renew_reply"];
        Array.ForEach(chains, chain => _batch.AddChain(table, chain));
        DefineSets();
        DefineRequests();
        DefineReplies();
        DefineClaims();
        DefineChoiceOfPort();
        DefineIcmpErrors();
        DefineRenewal("renew_request", Sender.Client);
        DefineRenewal("renew_reply", Sender.Server);
        return _batch;
    }

    private static NfRule SetClientPort(NfRule rule, Sender sender) =>
        rule.SetPayload(Data, NfPayloadBase.Transport, sender == Sender.Client ? 0 : 2, 2, NfChecksum.Tcp);

    private void DefineSets()
    {
        NfType[] flow = [_isIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address, NfType.InetService, NfType.InetService];
        Add(Owners, flow, NfType.Mark, s_ownerTimeout);
        Add(Translated, [.. flow, NfType.Mark], NfType.InetService, s_halfOpenTimeout);
        Add(Original, flow, NfType.InetService, s_halfOpenTimeout);
        Add(Finished, [.. flow, NfType.Mark], null, s_halfOpenTimeout);
        Add(Hosts, [NfType.Mark, NfType.Mark], null, s_ownerTimeout);

        void Add(string name, NfType[] key, NfType? data, TimeSpan timeout) => _batch.AddSet(table, new NfSet
        {
            Name = name,
            Key = NfType.Concat(key),
            Data = data,
            Flags = NfSetFlags.Timeout | NfSetFlags.Eval,
            Timeout = timeout,
            Size = MaxEntries,
        });
    }

    private void DefineRequests()
    {
        NfRule arrived = Rule("prerouting").FromIngress(options);
        (_isIPv6 ? arrived.Destination(MeshAddress.Of(options.Address)) : arrived).FromHost().Goto("request");
        Rule("request").Not.Tcp.Goto("icmp_error");
        Flow(Rule("request")).EntryHost(AfterFlow).InSet(Translated, R0).Goto("translate");
        Rule("request").TcpFlags(Syn, Syn | Ack).Goto("claim");
        Flow(Rule("request").TcpFlags(Fin, Fin)).EntryHost(Data).DynamicSet(Update, Owners, R0, Data).End();

        SetClientPort(Flow(Rule("translate")).EntryHost(AfterFlow).Lookup(Translated, R0, Data), Sender.Client)
            .EntryHost(R0).SetMeta(NfMetaKey.Mark, R0).Jump("renew_request");
        Rule("translate").Accept();
    }

    private void DefineReplies()
    {
        Rule("postrouting").OutInterface(options.InterfaceName).Tcp.Goto("reply");
        Flow(Rule("reply"), Sender.Server).InSet(Original, R0).Jump("renew_reply");
        SetClientPort(Flow(Rule("reply"), Sender.Server).Lookup(Original, R0, Data), Sender.Server).Accept();
        Flow(Rule("reply").TcpFlags(Fin, Fin).Not.Mark(0), Sender.Server)
            .Meta(NfMetaKey.Mark, Data).DynamicSet(Update, Owners, R0, Data).End();
    }

    /// <summary>An entry keeps its first value, so of two SYNs that arrive at once exactly one finds its own host there.</summary>
    private void DefineClaims()
    {
        Rule("claim").EntryHost(R0).EntryHost(R1).DynamicSet(Update, Hosts, R0).End();
        Flow(Rule("claim")).InSet(Original, R0).Goto("collide");
        CollideWithOtherHost(HasConnection(Rule("claim")).Socket(NfSocketKey.Mark, R0));
        Flow(Rule("claim")).EntryHost(Data).DynamicSet(Add, Owners, R0, Data).End();
        CollideWithOtherHost(LookUpIntoMark(Flow(Rule("claim")), Owners, R0));
        Flow(Rule("claim")).EntryHost(Data).DynamicSet(Update, Owners, R0, Data).End();

        static void CollideWithOtherHost(NfRule hostInR0) => hostInR0.EntryHost(R1).InSet(Hosts, R0, invert: true).Goto("collide");
    }

    /// <summary>Each candidate is written into the packet, by which its socket is found. The mark keeps the client's own port.</summary>
    private void DefineChoiceOfPort()
    {
        Rule("collide").SourcePort(R0).SetMeta(NfMetaKey.Mark, R0).End();
        for (int attempt = 0; attempt < AttemptsPerRound; attempt++)
        {
            Flow(Candidate()).InSet(Owners, R0, invert: true).Jump("take_port");
        }

        // A busy client has used nearly all ports within the last minute.
        for (int attempt = 0; attempt < AttemptsPerRound; attempt++)
        {
            Candidate().Jump("take_port");
        }

        // The client repeats its SYN.
        Rule("collide").Drop();

        Flow(Rule("take_port")).InSet(Original, R0).Return();
        HasConnection(Rule("take_port")).Return();
        NfRule taken = Flow(Rule("take_port")).Meta(NfMetaKey.Mark, Data).DynamicSet(Add, Original, R0, Data);
        taken = Flow(taken).Meta(NfMetaKey.Mark, ClientPort).EntryHost(AfterFlow).SourcePort(Data).DynamicSet(Add, Translated, R0, Data);
        SetClientPort(taken.Meta(NfMetaKey.Mark, Data), Sender.Client).Goto("translate");

        NfRule Candidate() => SetClientPort(
            Rule("collide").NumberGenerator(Data, 65_536 - FirstPort, random: true, FirstPort).ByteOrder(Data, Data, 2, 2, toNetwork: true),
            Sender.Client);
    }

    /// <summary>An error quotes the server's segment, which has no IP options, with the client's own port (RFC 792, RFC 4443 §3).</summary>
    private void DefineIcmpErrors()
    {
        const int Quote = 8, ChecksumOffset = 2, TcpProtocol = 6;
        (int protocol, int address, int addressLength) = _isIPv6 ? (Quote + 6, Quote + 24, 16) : (Quote + 9, Quote + 16, 4);
        int ports = address + addressLength;

        // Destination unreachable, packet too big and time exceeded.
        foreach (byte type in _isIPv6 ? (byte[])[1, 2, 3] : [3, 11])
        {
            NfRule error = _isIPv6 ? Rule("icmp_error").Icmp6Type(type) : Rule("icmp_error").IcmpType(type);
            error.Is(NfField.Payload(NfPayloadBase.Transport, protocol, 1), TcpProtocol)
                .Payload(NfPayloadBase.Transport, address, addressLength, R0)
                .Payload(NfPayloadBase.Transport, ports + 2, 2, ClientPort).Payload(NfPayloadBase.Transport, ports, 2, ClientPort + 1)
                .EntryHost(AfterFlow).Lookup(Translated, R0, Data)
                .SetPayload(Data, NfPayloadBase.Transport, ports + 2, 2, new NfChecksum(NfChecksumType.Internet, ChecksumOffset)).End();
        }
    }

    /// <summary>Sets the timeout of a translation. The packet has the translated port, and the entry host as its mark.</summary>
    private void DefineRenewal(string chain, Sender sender)
    {
        Renew(Forget(Forget(Rule(chain).TcpFlags(Syn, Syn), Sender.Client), Sender.Server), s_halfOpenTimeout);
        Renew(Rule(chain).TcpFlags(Rst, Rst), s_closedTimeout);
        FinOf(Rule(chain).TcpFlags(Fin, Fin), sender).DynamicSet(Update, Finished, R0).End();

        // TIME-WAIT outlasts the translation. No host owns it, so that every new connection from that port collides.
        Flow(Rule(chain).TcpFlags(Fin, Fin), sender).Immediate(Data, [0, 0, 0, 0]).DynamicSet(Update, Owners, R0, Data).End();
        Renew(HasFinished(HasFinished(Rule(chain), Sender.Client), Sender.Server), s_closedTimeout);
        Renew(HasFinished(Rule(chain), Sender.Client), s_halfOpenTimeout);
        Renew(HasFinished(Rule(chain), Sender.Server), s_halfOpenTimeout);
        Renew(Rule(chain), s_openTimeout);

        NfRule FinOf(NfRule rule, Sender side) => Flow(rule, sender).Immediate(AfterFlow, [(byte)side, 0, 0, 0]);
        NfRule HasFinished(NfRule rule, Sender side) => FinOf(rule, side).InSet(Finished, R0);
        NfRule Forget(NfRule rule, Sender side) => FinOf(rule, side).DynamicSet(Delete, Finished, R0);

        void Renew(NfRule rule, TimeSpan timeout)
        {
            var milliseconds = (ulong)timeout.TotalMilliseconds;
            rule = LookUpIntoMark(Flow(rule, sender).Meta(NfMetaKey.Mark, AfterFlow), Original, Data)
                .DynamicSet(Update, Original, R0, Data, milliseconds);
            rule = sender == Sender.Client ? rule.SourcePort(Data) : rule.DestinationPort(Data);
            rule.Meta(NfMetaKey.Mark, ClientPort).SetMeta(NfMetaKey.Mark, AfterFlow)
                .DynamicSet(Update, Translated, R0, Data, milliseconds).Return();
        }
    }

    /// <summary>The value passes through the mark, because nft(8) aborts when it lists an entry that is made from a lookup.</summary>
    private static NfRule LookUpIntoMark(NfRule rule, string map, NfRegister to) =>
        rule.Lookup(map, R0, to).SetMeta(NfMetaKey.Mark, to).Meta(NfMetaKey.Mark, to);

    /// <summary>A listener has no mark.</summary>
    private static NfRule HasConnection(NfRule rule) => rule.Not.Is(NfField.SocketMark, 0);

    private NfRule Rule(string chain) => _batch.AddRule(table, chain);

    /// <summary>Loads the packet's flow into the registers from R0 on.</summary>
    private NfRule Flow(NfRule rule, Sender sender = Sender.Client) => sender == Sender.Client
        ? (_isIPv6 ? rule.Ipv6Source(R0) : rule.Ipv4Source(R0)).SourcePort(ClientPort).DestinationPort(ClientPort + 1)
        : (_isIPv6 ? rule.Ipv6Destination(R0) : rule.Ipv4Destination(R0)).DestinationPort(ClientPort).SourcePort(ClientPort + 1);
}
