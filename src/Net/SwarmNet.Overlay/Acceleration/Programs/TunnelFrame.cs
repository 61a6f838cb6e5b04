using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The start of a tunnel packet on the stack: the outer headers, the inner Ethernet header, and as much of the inner IP header as IPv4
/// has. The address must be 2 more than a multiple of 4, which aligns the outer IP header.
/// </summary>
internal sealed class TunnelFrame(Value address) : Layout(address)
{
    /// <summary>The bytes before the inner frame.</summary>
    public const int Overhead = EthernetHeader.Length + IPv4Header.Length + UdpHeader.Length + VxlanHeader.Length;

    public const int InnerLength = EthernetHeader.Length + IPv4Header.Length;
    public const int Length = Overhead + InnerLength;

    public EthernetHeader Outer => new(Address);

    public IPv4Header OuterIp => new(Address + EthernetHeader.Length);

    public UdpHeader Udp => new(OuterIp.Address + IPv4Header.Length);

    public VxlanHeader Vxlan => new(Udp.Address + UdpHeader.Length);

    public EthernetHeader Inner => new(Address + Overhead);

    public IPv4Header InnerIPv4 => new(Inner.Address + EthernetHeader.Length);

    public IPv6Header InnerIPv6 => new(InnerIPv4.Address);

    public Condition IsIPv4 => Inner.Type == EthernetHeader.IPv4;

    public Condition IsIPv6 => Inner.Type == EthernetHeader.IPv6;
}
