using System.Buffers.Binary;
using System.Net;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>An address and a port as <c>struct bpf_sock_addr</c> has it: in the network's order, in the first two of four bytes.</summary>
internal readonly record struct Peer(Address Address, uint Port)
{
    public static uint PortOf(int port) => BinaryPrimitives.ReverseEndianness((ushort)port);

    public static Peer Of(IPEndPoint endPoint) => new(Address.Of(endPoint.Address), PortOf(endPoint.Port));

    public IPEndPoint ToEndPoint() => new(Address.ToIPAddress(), BinaryPrimitives.ReverseEndianness((ushort)Port));
}
