using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>What the fast path's programs share.</summary>
/// <remarks>
/// A packet that takes the kernel's path carries a stamp from one program to the next in <c>tc_index</c>, which no socket can set. On the
/// way in it is a <see cref="FastPathMiss"/>. On the way out it is the size of the frame, which is larger than any of those.
/// </remarks>
internal abstract class FastPathProgram : FlowProgram
{
    protected const int LastMiss = (int)FastPathMiss.Length;

    // BPF_ADJ_ROOM_MAC and BPF_F_ADJ_ROOM_FIXED_GSO of linux/bpf.h.
    protected const int RoomBehindMac = 1, FixedGso = 1;

    private readonly Struct<FastPathMaps.Key> _key;

    protected FastPathProgram(FastPathMaps maps)
        : base(maps.Flows)
    {
        Maps = maps;
        Frame = new TunnelFrame(Allocate(2 + TunnelFrame.Length) + 2);
        _key = Allocate<FastPathMaps.Key>();
    }

    protected FastPathMaps Maps { get; }

    protected TunnelFrame Frame { get; }

    /// <summary>
    /// The inner packet may skip the bridge. Its sender guard must see neighbour discovery, which can hide behind extension headers.
    /// </summary>
    protected Condition MaySkipBridge =>
        Frame.IsIPv4 || (Frame.IsIPv6 && (Frame.InnerIPv6.NextHeader == Tcp || Frame.InnerIPv6.NextHeader == Udp));

    /// <summary>The answer to a <see cref="Paths.GatewayPing"/> must reach the tunnel device's rule.</summary>
    protected Condition MayAnswerProbe => Frame.InnerIPv4.Protocol == (int)System.Net.Sockets.ProtocolType.Icmp && Frame.IsIPv4
        && Frame.InnerIPv4.TotalLength == Paths.GatewayPing.PacketLength;

    protected Condition IsInnerTcp =>
        (Frame.IsIPv4 && Frame.InnerIPv4.Protocol == Tcp) || (Frame.IsIPv6 && Frame.InnerIPv6.NextHeader == Tcp);

    /// <summary>The next call of this or of <see cref="KeyOfAddress"/> overwrites the key.</summary>
    protected Struct<FastPathMaps.Key> KeyOfMac(Value vni, Value mac)
    {
        KeyOfAddress(vni, 0);
        Copy(_key[k => k.First].Address, mac, 6);
        return _key;
    }

    protected Struct<FastPathMaps.Key> KeyOfAddress(Value vni, Value address)
    {
        Set(_key[k => k.Vni], vni);
        Set(_key[k => k.First], address);
        Set(_key[k => k.Rest], 0);
        return _key;
    }

    protected Struct<FastPathMaps.Endpoint> FindEndpoint(Value vni, Value mac) => Lookup(Maps.Endpoints, KeyOfMac(vni, mac));

    /// <summary>Reads a frame of the overlay, and requires that it is untagged unicast IP.</summary>
    protected void ReadInnerFrame()
    {
        Require((Skb.Protocol == EthernetHeader.IPv4 || Skb.Protocol == EthernetHeader.IPv6) && Skb.VlanPresent == 0);
        Read(Frame.Inner.Address, 0, TunnelFrame.InnerLength);
        Require(Frame.Inner.IsUnicast);
    }

    /// <summary>Reads a packet of the uplink, and requires that it is a whole VXLAN packet without options.</summary>
    /// <param name="linkHeader">The length of the uplink's Ethernet header; 0 if it has none.</param>
    /// <param name="port">The tunnels' UDP port.</param>
    protected void ReadTunnelPacket(int linkHeader, ushort port)
    {
        Require(Skb.Protocol == EthernetHeader.IPv4 && Skb.VlanPresent == 0);
        int missing = EthernetHeader.Length - linkHeader;
        Read(Frame.Address + missing, 0, TunnelFrame.Length - missing);
        Require(Frame.OuterIp.Protocol == Udp && Frame.Udp.DestinationPort == port);
        Require(Frame.OuterIp.HasNoOptions && !Frame.OuterIp.IsFragment && Frame.Vxlan.IsPlain);
    }

    /// <summary>Ends the program: the endpoint behind a port receives the packet.</summary>
    /// <param name="port">The port's index.</param>
    /// <param name="features">Those of the kernel.</param>
    /// <param name="policy">
    /// In a guarded network, an array with the program that checks and delivers. Without that program, the port's egress hook checks.
    /// </param>
    protected void Deliver(Value port, FastPathFeatures features, BpfObject? policy)
    {
        if (policy is not null && features.DeliversToPeer)
        {
            Set(Skb.Cb, port);
            Do(Call(BpfHelper.TailCall, Context, policy, 0));
        }

        Return(Call(features.DeliversToPeer && policy is null ? BpfHelper.RedirectPeer : BpfHelper.Redirect, port, 0));
    }
}
