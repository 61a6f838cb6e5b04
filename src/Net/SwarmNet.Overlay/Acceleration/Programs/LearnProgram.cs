using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// For the uplink's egress hook: remembers the headers that the kernel has given a frame stamped by <see cref="EndpointProgram"/>. No
/// socket can set the stamp, and forwarded packets do not count, so nobody can teach it by sending VXLAN packets of their own.
/// </summary>
internal sealed class LearnProgram : FastPathProgram
{
    /// <param name="path">The host's fast path.</param>
    /// <param name="linkHeader">The length of the uplink's Ethernet header; 0 if it has none.</param>
    public LearnProgram(FastPath path, int linkHeader)
        : base(path.Maps)
    {
        Require(Skb.TcIndex > LastMiss && Skb.IngressIfindex == 0);
        if (linkHeader == 0)
        {
            // Programs pass Ethernet frames to each other. bpf_redirect removes this header again (__bpf_redirect_no_mac).
            Copy(Frame.Outer.Destination, Let(0).Address, 6);
            Copy(Frame.Outer.Source, Frame.Outer.Destination, 6);
            Set(Frame.Outer.Type, EthernetHeader.IPv4);
        }

        ReadTunnelPacket(linkHeader, path.Options.Port);
        Field size = Let(Skb.TcIndex);
        Set(Skb.TcIndex, 0);

        // The short last segment of a packet whose other segments were fragmented does not show that they fit.
        Require(Skb.GsoSize != 0 || Skb.Len == size + (TunnelFrame.Overhead - EthernetHeader.Length + linkHeader));
        Count(Maps.Counters, FastPathMaps.Learned);

        // The kernel goes on with its own sequence of identifications, which ours must not repeat.
        Set(Frame.OuterIp.Identification, Call(BpfHelper.GetPrandomU32));

        Struct<FastPathMaps.Key> key = KeyOfMac(Frame.Vxlan.RawVni, Frame.Inner.Destination);
        Struct<FastPathMaps.Route> known = Lookup(Maps.Routes, key);
        If(known.Exists, () => Fill(known), otherwise: () =>
        {
            Struct<FastPathMaps.Route> route = Allocate<FastPathMaps.Route>();
            Fill(route);
            Update(Maps.Routes, key, route);
        });
        Return(Next);

        // A known route is renewed in place, and its lease last: the memory of a replaced entry may be reused while a program reads it.
        void Fill(Struct<FastPathMaps.Route> route)
        {
            Copy(route.Part(r => r.Headers).Address, Frame.Address, TunnelFrame.Overhead);
            Set(route[r => r.LargestFrame], size);
            Set(route[r => r.Uplink], Skb.Ifindex);
            Set(route[r => r.LeaseEnd], Now + (long)path.Options.Lease.TotalNanoseconds);
        }
    }
}
