using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// For the ingress hook of an endpoint's port: delivers a frame to a local endpoint, or encapsulates it as the kernel last did for its
/// destination. Without a lease, it stamps the frame with its size for <see cref="LearnProgram"/>.
/// </summary>
internal sealed class EndpointProgram : FastPathProgram
{
    // BPF_F_ADJ_ROOM_ENCAP_L3_IPV4, _L4_UDP, _L2_ETH and _L2(14) of linux/bpf.h.
    private const long EthernetInUdp = 2 | 16 | 64 | ((long)EthernetHeader.Length << 56);

    // net.ipv4.ip_local_port_range of a new namespace, from which a VXLAN device takes its source ports.
    private const int FirstSourcePort = 32_768;
    private const int SourcePorts = 60_999 - FirstSourcePort;

    private const int MaxFrameBytes = ushort.MaxValue - TunnelFrame.Overhead;

    /// <param name="path">The host's fast path.</param>
    /// <param name="vni">Of the endpoint's subnet, as <see cref="FastPathMaps.OnWire"/> gives it.</param>
    /// <param name="transit">Index of the network's end of its transit link.</param>
    /// <param name="counters">The network's.</param>
    /// <param name="policy">See <see cref="FastPathProgram.Deliver"/>.</param>
    public EndpointProgram(FastPath path, uint vni, int transit, BpfCounters counters, BpfObject? policy)
        : base(path.Maps)
    {
        Field stamp = Let(Skb.TcIndex);
        Set(Skb.TcIndex, 0);
        ReadInnerFrame();

        // The sender guard's rule: the source address is that of this port's endpoint.
        Struct<FastPathMaps.Endpoint> sender = FindEndpoint(vni, Frame.Inner.Source);
        Require(sender.Exists && sender[e => e.Port] == Skb.Ifindex);

        // The lease of a published port's requests starts here, behind the queue of the host's veth pair, so that none overtakes another.
        If(stamp == FlowStamp, () => Learn(isReply: false, path.Options.Lease));

        Struct<FastPathMaps.Key> destination = KeyOfMac(vni, Frame.Inner.Destination);
        Struct<FastPathMaps.Endpoint> local = Lookup(Maps.Endpoints, destination);
        If(local.Exists, () =>
        {
            Require(MaySkipBridge && local[e => e.Port] != Skb.Ifindex);
            Deliver(local[e => e.Port], path.Features, policy);
        });

        Value sourcePort = ChooseSourcePort();
        Require(Frame.IsIPv4 || Frame.InnerIPv6.NextHeader != Icmp6);
        RequireSupported(MaySkipBridge && Skb.Len <= MaxFrameBytes);
        Value size = LargestSegment();
        Struct<FastPathMaps.Route> route = Lookup(Maps.Routes, destination);
        If(!route.Exists || Now >= route[r => r.LeaseEnd] || size > route[r => r.LargestFrame], () =>
        {
            Set(Skb.TcIndex, size);
            Count(Maps.Counters, FastPathMaps.Stamped);
            Return(Next);
        });

        BuildHeaders(route, sourcePort);
        RequireSupported(Call(BpfHelper.SkbAdjustRoom, Context, TunnelFrame.Overhead, RoomBehindMac, FixedGso | EthernetInUdp) == 0);
        Write(0, Frame.Address, TunnelFrame.Overhead + EthernetHeader.Length);
        Set(Skb.Mark, route[r => r.Uplink]);
        Count(counters, AcceleratedNetwork.Sent);
        Return(Call(BpfHelper.RedirectPeer, transit, 0));
    }

    private void RequireSupported(Condition condition) => If(!condition, () =>
    {
        Count(Maps.Counters, (int)FastPathMiss.Protocol);
        Return(Next);
    });

    /// <summary>The length of the frame, or of its largest segment on the wire.</summary>
    private Field LargestSegment()
    {
        Field size = Let(Skb.Len);
        If(Skb.GsoSize != 0, () =>
        {
            RequireSupported(IsInnerTcp && (Frame.IsIPv6 || Frame.InnerIPv4.HasNoOptions));
            Set(size, EthernetHeader.Length + IPv4Header.Length);
            If(Frame.IsIPv6, () => Set(size, EthernetHeader.Length + IPv6Header.Length));
            var tcp = new TcpHeader(Allocate(TcpHeader.Length));
            Read(tcp.Address, size, TcpHeader.Length);
            Set(size, size + tcp.HeaderLength + Skb.GsoSize);
            RequireSupported(size <= MaxFrameBytes);
        });
        return size;
    }

    /// <summary>
    /// Both paths must give a flow the same source port, or its packets would change routes and queues. The kernel scales the flow's hash
    /// to the port range (udp_flow_src_port of net/udp.h), with or without the last port depending on its version. So the hash is replaced
    /// by the smallest one of that port, on which all versions agree.
    /// </summary>
    private Value ChooseSourcePort()
    {
        Field index = Let(((Call(BpfHelper.GetHashRecalc, Context) & uint.MaxValue) * SourcePorts) >> 32);
        Field hash = Let(((index << 32) / SourcePorts) + 1);
        Do(Call(BpfHelper.SetHash, Context, hash ^ (hash << 16))); // the kernel does the same, which undoes it
        return index + FirstSourcePort;
    }

    private void BuildHeaders(Struct<FastPathMaps.Route> route, Value sourcePort)
    {
        IPv4Header ip = Frame.OuterIp;
        Copy(Frame.Address, route.Part(r => r.Headers).Address, TunnelFrame.Overhead);
        Set(ip.TotalLength, Skb.Len + (TunnelFrame.Overhead - EthernetHeader.Length));
        Set(Frame.Udp.SourcePort, sourcePort);
        Set(Frame.Udp.DatagramLength, Skb.Len + (UdpHeader.Length + VxlanHeader.Length));
        Set(Frame.Udp.Checksum, 0); // none (RFC 7348 §5)

        // Each segment takes the next identification. The receiver merges only packets that count up (inet_gro_flush).
        Field segments = Let(Skb.GsoSegs);
        If(segments == 0, () => Set(segments, 1));
        Set(new TunnelFrame(route.Part(r => r.Headers).Address).OuterIp.Identification, ip.Identification + segments);

        // INET_ECN_encapsulate of net/inet_ecn.h.
        Field ecn = Let(Frame.InnerIPv4.Ecn);
        If(Frame.IsIPv6, () => Set(ecn, Frame.InnerIPv6.Ecn));
        If(ecn == CongestionExperienced, () => Set(ecn, Ect0));
        Set(ip.TypeOfService, (ip.TypeOfService & 0xfc) | ecn);

        Set(ip.Checksum, 0);
        Set(ip.Checksum, Fold(ip.Sum) ^ 0xffff);
    }
}
