using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>The part of a <see cref="PolicyProgram"/> that turns a packet into the key of its flow.</summary>
internal abstract class FlowParser : PacketProgram
{
    protected const int Fin = 1, Syn = 2, Rst = 4, Ack = 16;

    private const int Arp = 0x0806, Icmp = 1, Sctp = 132;

    // IPv6 extension headers (RFC 8200 §4).
    private const int HopByHop = 0, Routing = 43, Fragment = 44, DestinationOptions = 60;

    private const long FibonacciHash = unchecked((long)0x9e37_79b9_7f4a_7c15);

    private readonly Value _ip;
    private readonly Field _offset, _data;

    protected FlowParser(PolicyMaps maps, PolicyScope scope, PolicyHook hook)
    {
        (Maps, Scope, Hook) = (maps, scope, hook);
        Ethernet = new EthernetHeader(Allocate(2 + EthernetHeader.Length + IPv6Header.Length) + 2);
        _ip = Ethernet.Address + EthernetHeader.Length;
        Transport = new TransportHeader(Allocate(TransportHeader.Length));
        Key = Allocate<FlowKey>();
        (_offset, _data, Flags, Found) = (Let(EthernetHeader.Length), Let(0), Let(0), Let(0));
        Set(Key[k => k.Port.Namespace], scope.Namespace);
        Set(Key[k => k.Port.Link], hook == PolicyHook.Delivery ? Skb.Cb : Skb.Ifindex);
        Set(Key[k => k.Peer], 0);
        Set(Key[k => k.Padding], 0);
    }

    protected PolicyMaps Maps { get; }

    protected PolicyScope Scope { get; }

    protected PolicyHook Hook { get; }

    protected bool IsOutgoing => Hook == PolicyHook.FromEndpoint;

    protected EthernetHeader Ethernet { get; }

    protected Struct<FlowKey> Key { get; }

    protected Struct<Address> Local => Key.Part(k => k.Local);

    protected Struct<Address> Remote => Key.Part(k => k.Remote);

    protected Field Protocol => Key[k => k.Protocol];

    /// <summary>Those of a TCP segment; else 0.</summary>
    protected Field Flags { get; }

    /// <summary>The result of the last <see cref="Find"/>. One variable serves all lookups, because the stack is small.</summary>
    protected Field Found { get; }

    protected Condition IsIPv6 => Ethernet.Type == EthernetHeader.IPv6;

    protected Condition IsIcmp => (Protocol == Icmp && !IsIPv6) || (Protocol == Icmp6 && IsIPv6);

    /// <summary>Destination unreachable, time exceeded, parameter problem and packet too big (RFC 792, RFC 4443).</summary>
    protected Condition IsIcmpError => IsIcmp
        && ((IsIPv6 && Transport.Type < 128) || (!IsIPv6 && (Transport.Type == 3 || Transport.Type == 11 || Transport.Type == 12)));

    protected Condition IsNeighbourDiscovery => IsIPv6 && Protocol == Icmp6 && (Transport.Type == 135 || Transport.Type == 136);

    protected Condition IsEchoRequest => IsIcmp && ((IsIPv6 && Transport.Type == 128) || (!IsIPv6 && Transport.Type == 8));

    private TransportHeader Transport { get; }

    protected void Find(BpfObject map, Value key) => Set(Found, Call(BpfHelper.MapLookupElem, map, key));

    protected void Pass() => Return(Hook == PolicyHook.Delivery ? Call(BpfHelper.RedirectPeer, Key[k => k.Port.Link], 0) : Next);

    /// <summary>Finds the port's entry. The fast path also delivers to ports that are not guarded.</summary>
    protected void FindPort()
    {
        Find(Maps.Ports.Map, Key.Address);
        If(Found == 0, Hook == PolicyHook.Delivery ? Pass : () => Return(Drop));
    }

    /// <summary>Drops a packet that no rule can judge, unless its port is only audited.</summary>
    protected void Refuse()
    {
        FindPort();
        If(new Struct<Port>(Found)[p => p.IsAudit] != 0, Pass);
        Return(Drop);
    }

    /// <summary>Fills the key. ARP passes, and what is neither ARP nor plain IP is refused.</summary>
    /// <param name="laterFragment">Ends the program for a fragment without a transport header. The key has its addresses.</param>
    protected void ParseFrame(Action laterFragment)
    {
        // A receiver accepts VLAN 0 as if the frame had no tag.
        If(Load(Ethernet.Address, 0, EthernetHeader.Length + IPv4Header.Length) != 0 || Skb.VlanPresent != 0, Refuse);
        If(Ethernet.Type == Arp, Pass);
        If(Ethernet.Type != EthernetHeader.IPv4 && !IsIPv6, Refuse);
        ParsePacket(IsOutgoing, isQuoted: false, laterFragment);
    }

    /// <summary>Replaces the key by that of the packet which an ICMP error quotes.</summary>
    protected void ParseQuotedPacket()
    {
        Set(_offset, _offset + TransportHeader.ShortLength);
        If(Load(_ip, _offset, IPv4Header.Length) != 0, Refuse);
        ParsePacket(!IsOutgoing, isQuoted: true, Refuse);
    }

    /// <summary>
    /// Finds the slot of a TCP segment over IPv4 in <see cref="PolicyMaps.RecentFlows"/>, and does nothing for other packets. It reads the
    /// headers in place, which costs a fraction of <see cref="ParseFrame"/>.
    /// </summary>
    /// <param name="key">Takes the segment's key.</param>
    /// <param name="use">Is given the slot and the segment's header.</param>
    protected void FindRecent(Struct<RecentFlow> key, Action<Struct<RecentFlow>, TcpHeader> use)
    {
        // The slot's index is needed only for the lookup, so it borrows the part of the key that is never compared.
        (Field data, Field index) = (_data, key[k => k.LeaseEnd]);
        var (frame, ip) = (new EthernetHeader(data), new IPv4Header(data + EthernetHeader.Length));
        var tcp = new TcpHeader(ip.Address + IPv4Header.Length);
        Set(data, Skb.Data);
        If(tcp.Address + TcpHeader.Length <= Skb.DataEnd && Skb.VlanPresent == 0 && frame.Type == EthernetHeader.IPv4 && ip.HasNoOptions
            && !ip.IsFragment && ip.Protocol == Tcp, () =>
        {
            Value ports = IsOutgoing
                ? tcp.RawSourcePort | (tcp.RawDestinationPort << 16)
                : tcp.RawDestinationPort | (tcp.RawSourcePort << 16);
            Set(key[k => k.Port], new Field(Key.Address, sizeof(long)));
            Set(key[k => k.Addresses], IsOutgoing ? ip.Source | (ip.Destination << 32) : ip.Destination | (ip.Source << 32));
            Set(key[k => k.PortsAndPeer], Scope.IsIngress ? ports | ((IsOutgoing ? frame.DestinationEnd : frame.SourceEnd) << 32) : ports);
            Set(index, ((key[k => k.Port] ^ key[k => k.Addresses] ^ key[k => k.PortsAndPeer]) * FibonacciHash) >> (64 - RecentFlowBits));
            Find(Maps.RecentFlows, index.Address);
            If(Found != 0, () => use(new Struct<RecentFlow>(Found), tcp));
        });
    }

    protected void SetIPv4(Struct<Address> address, Value from)
    {
        Set(address[a => a.Head], 0);
        Set(address[a => a.Tail], (from << 32) | 0xffff0000L);
    }

    private static Value Load(Value to, Value offset, int length) => Call(BpfHelper.SkbLoadBytes, Context, offset, to, length);

    private void ParsePacket(bool isOutgoing, bool isQuoted, Action laterFragment)
    {
        (Struct<Address> source, Struct<Address> destination) = isOutgoing ? (Local, Remote) : (Remote, Local);
        If(IsIPv6, () =>
        {
            var header = new IPv6Header(_ip);
            If(Load(_ip, _offset, IPv6Header.Length) != 0, Refuse);
            Copy(source.Address, _ip + 8, source.Length);
            Copy(destination.Address, _ip + 24, destination.Length);
            Set(Protocol, header.NextHeader);
            Set(_offset, _offset + IPv6Header.Length);
            If(Protocol == Fragment, () =>
            {
                // The next header, a reserved byte, and the offset in the upper 13 bits (RFC 8200 §4.5).
                If(Load(Transport.Address, _offset, TransportHeader.ShortLength) != 0, Refuse);
                If((Transport.DestinationPort >> 3) != 0, laterFragment);
                Set(Protocol, Transport.Type);
                Set(_offset, _offset + TransportHeader.ShortLength);
            });
            Field next = Protocol;
            If(next == HopByHop || next == Routing || next == Fragment || next == DestinationOptions, Refuse);
        }, otherwise: () =>
        {
            // A source route would hide the destination.
            var header = new IPv4Header(_ip);
            If(!header.HasNoOptions, Refuse);
            SetIPv4(source, header.Source);
            SetIPv4(destination, header.Destination);
            Set(Protocol, header.Protocol);
            Set(_offset, _offset + IPv4Header.Length);
            If(header.FragmentOffset != 0, laterFragment);
        });
        (Field localPort, Field remotePort) = (Key[k => k.LocalPort], Key[k => k.RemotePort]);
        ParsePorts(isOutgoing ? localPort : remotePort, isOutgoing ? remotePort : localPort, isQuoted);
    }

    private void ParsePorts(Field source, Field destination, bool isQuoted)
    {
        Set(source, 0);
        Set(destination, 0);
        Set(Transport.Type, 0);
        if (isQuoted)
        {
            ParseShortHeader();
            return;
        }

        If(Protocol == Tcp, () =>
        {
            If(Load(Transport.Address, _offset, TransportHeader.Length) != 0, Refuse);
            Set(Flags, Transport.Flags);
            CopyPorts();
        }, otherwise: ParseShortHeader);

        void ParseShortHeader() => If(Protocol == Tcp || Protocol == Udp || Protocol == Sctp || IsIcmp, () =>
        {
            If(Load(Transport.Address, _offset, TransportHeader.ShortLength) != 0, Refuse);

            // The identifier of a ping stands for its client's port, so that a request is never taken for a reply.
            If(!IsIcmp, CopyPorts, otherwise: () => If(IsEchoRequest, () => Set(source, Transport.Identifier), otherwise: () =>
                If(Transport.Type == 0 || Transport.Type == 129, () => Set(destination, Transport.Identifier))));
        });

        void CopyPorts()
        {
            Set(source, Transport.SourcePort);
            Set(destination, Transport.DestinationPort);
        }
    }

    /// <summary>The start of a TCP, UDP, SCTP or ICMP header.</summary>
    private sealed class TransportHeader(Value address) : Layout(address)
    {
        /// <summary>Up to TCP's flags, and what every ICMP error quotes.</summary>
        public const int Length = 14, ShortLength = 8;

        public Field SourcePort => BigEndian16(0);

        public Field DestinationPort => BigEndian16(2);

        public Field Flags => U8(13);

        public Field Type => U8(0);

        public Field Identifier => BigEndian16(4);
    }
}
