using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// For the ingress hook of a client's port: answers ARP, neighbour solicitations and pings for the VIPs that have backends, by turning the
/// request into its reply. Like <see cref="EchoTable"/>, it drops their other packets, except TCP and UDP.
/// </summary>
/// <remarks>
/// A VIP gets the MAC address that an endpoint with its IPv4 address would have. So a client's cache stays right when the address is
/// reused, and a policy on the ingress network recognizes it.
/// </remarks>
internal sealed class EchoProgram : PacketProgram
{
    private const int Arp = 0x0806, Icmp = 1, Fragment = 44;
    private const int MacLength = 6, ArpLength = 28, FragmentLength = 8;
    private const int EchoRequest = 8, EchoReply = 0, EchoRequest6 = 128, EchoReply6 = 129;

    // RFC 4861 §4.3, §4.4: 8 bytes of header, the target, and an option of 8 bytes with a MAC address.
    private const int Solicitation = 135, Advertisement = 136, DiscoveryLength = 32;
    private const int SourceMacOption = 1, TargetMacOption = 2, SolicitedAndOverride = 0x60;

    private const int AfterIPv6 = EthernetHeader.Length + IPv6Header.Length;

    private readonly SocketMaps _maps;
    private readonly ulong _scope;
    private readonly EthernetHeader _frame;
    private readonly Struct<ServiceKey> _key;
    private readonly Value _packet, _spare;

    public EchoProgram(SocketMaps maps, ulong scope)
    {
        (_maps, _scope) = (maps, scope);
        _frame = new EthernetHeader(Allocate(2 + AfterIPv6 + DiscoveryLength) + 2);
        (_packet, _spare, _key) = (_frame.Address + EthernetHeader.Length, Allocate(16), Allocate<ServiceKey>());
        Require(Skb.VlanPresent == 0);
        Read(_frame.Address, 0, EthernetHeader.Length + IPv4Header.Length);
        If(_frame.Type == EthernetHeader.IPv4, AnswerIPv4);
        If(_frame.Type == Arp, AnswerArp);
        Require(_frame.Type == EthernetHeader.IPv6);
        AnswerIPv6();
    }

    private Struct<Address> Vip => _key.Part(k => k.Vip);

    /// <summary>Fragments are answered one by one. Addresses that change places change no checksum.</summary>
    private void AnswerIPv4()
    {
        var ip = new IPv4Header(_packet);
        Require(ip.Protocol != Tcp && ip.Protocol != Udp);
        RequireServed(ip.Destination.Address, 4);
        If(ip.Protocol != Icmp, () => Return(Drop));
        If(ip.FragmentOffset == 0, () => TurnEcho(Let(((At(0, 1) & 0xf) << 2) + EthernetHeader.Length), EchoRequest, EchoReply));
        Swap(ip.Source.Address, ip.Destination.Address, 4);
        Swap(_frame.Source, _frame.Destination, MacLength);
        Reply(IPv4Header.Length);
    }

    private void AnswerIPv6()
    {
        Field protocol = Let(new IPv6Header(_packet).NextHeader);
        Require(protocol != Tcp && protocol != Udp);

        // Eight more bytes: a fragment header (RFC 8200 §4.5), or the start of an ICMP message.
        Read(_frame.Address, 0, AfterIPv6 + FragmentLength);
        If(protocol == Icmp6 && At(IPv6Header.Length, 1) == Solicitation, AnswerSolicitation);
        Field icmp = Let(AfterIPv6), fragmentOffset = Let(0);
        If(protocol == Fragment, () =>
        {
            Set(protocol, At(IPv6Header.Length, 1));
            Require(protocol != Tcp && protocol != Udp);
            Set(icmp, AfterIPv6 + FragmentLength);
            Set(fragmentOffset, At(IPv6Header.Length + 2, 2).BigEndian >> 3);
        });
        RequireServed(_packet + 24, 16);
        If(protocol != Icmp6, () => Return(Drop));
        If(fragmentOffset == 0, () => TurnEcho(icmp, EchoRequest6, EchoReply6));
        Swap(_packet + 8, _packet + 24, 16);
        Swap(_frame.Source, _frame.Destination, MacLength);
        Reply(IPv6Header.Length);
    }

    /// <summary>RFC 826. A probe and an announcement (RFC 5227) are about the client's own address, and get no answer.</summary>
    private void AnswerArp()
    {
        Value sender = _packet + 8, target = _packet + 18;
        Field operation = At(6, 2).BigEndian;
        Read(_frame.Address, 0, EthernetHeader.Length + ArpLength);
        Require(At(2, 2).BigEndian == EthernetHeader.IPv4 && At(4, 1) == MacLength && At(5, 1) == 4 && operation == 1);
        Copy(_spare, sender + MacLength, 4);
        RequireServed(target + MacLength, 4);
        Require(new Field(_spare, 4) != 0 && new Field(_spare, 4) != Vip[a => a.Word3]);
        Set(operation, 2);
        SendFromVip();
        Swap(sender, target, MacLength + 4);
        Copy(sender, _frame.Source, MacLength);
        Reply(ArpLength);
    }

    /// <summary>Duplicate address detection has no option with the sender's MAC address, and gets no answer.</summary>
    private void AnswerSolicitation()
    {
        const int Message = IPv6Header.Length, Target = Message + 8, Option = Target + 16;
        Read(_frame.Address, 0, AfterIPv6 + DiscoveryLength);
        Require(new IPv6Header(_packet).PayloadLength == DiscoveryLength && At(Option, 1) == SourceMacOption);
        RequireServed(_packet + Target, 16);
        SendFromVip();
        Copy(_packet + 24, _packet + 8, 16);
        Copy(_packet + 8, _packet + Target, 16);
        Set(At(Message, 4), Advertisement);
        Set(At(Message + 4, 4), SolicitedAndOverride);
        Set(At(Option, 1), TargetMacOption);
        Copy(_packet + Option + 2, _frame.Source, MacLength);

        // The pseudo-header (RFC 8200 §8.1): the length, the protocol, and the addresses, which precede the message.
        Field sum = Let((DiscoveryLength + Icmp6) << 8);
        for (int at = 8; at < Message + DiscoveryLength; at += 4)
        {
            Set(sum, sum + At(at, 4));
        }

        Set(At(Message + 2, 2), Fold(sum) ^ 0xffff);
        Reply(IPv6Header.Length + DiscoveryLength);
    }

    /// <summary>Sets <see cref="Vip"/>, and leaves the packet to the kernel unless that has a backend.</summary>
    private void RequireServed(Value address, int length)
    {
        Clear(_key);
        Set(_key[k => k.Scope], (long)_scope);
        Set(_key[k => k.Slot], ServiceKey.Header);
        Set(Vip[a => a.Word2], Address.Mapped);
        Copy(Vip.Address + (Vip.Length - length), address, length);
        Struct<ServiceValue> header = Peek(_maps.Services, _key);
        Require(header.Exists && header[h => h.Slots] != 0);
    }

    /// <summary>Changes the type of the ICMP message at an offset of the frame, or drops one that is no echo request.</summary>
    private void TurnEcho(Value offset, int request, int reply)
    {
        var type = new Field(_spare, 1);
        DoOrDrop(Call(BpfHelper.SkbLoadBytes, Context, offset, _spare, 1));
        If(type != request, () => Return(Drop));
        Set(type, reply);
        DoOrDrop(Call(BpfHelper.SkbStoreBytes, Context, offset, _spare, 1, 0));
        DoOrDrop(Call(BpfHelper.L4CsumReplace, Context, offset + 2, request, reply, 2));
    }

    private void SendFromVip()
    {
        Copy(_frame.Destination, _frame.Source, MacLength);
        Set(new Field(_frame.Source, 2).BigEndian, 0x0242);
        Copy(_frame.Source + 2, Vip[a => a.Word3].Address, 4);
    }

    /// <summary>Sends the frame back, with so many bytes after its Ethernet header from the stack. It passes the port's policy.</summary>
    private void Reply(int length)
    {
        Write(0, _frame.Address, EthernetHeader.Length + length);
        Set(Skb.TcIndex, 0);
        Return(Call(BpfHelper.Redirect, Skb.Ifindex, 0));
    }

    private void Swap(Value one, Value other, int length)
    {
        Copy(_spare, one, length);
        Copy(one, other, length);
        Copy(other, _spare, length);
    }

    private Field At(int offset, int length) => new(_packet + offset, length);
}
