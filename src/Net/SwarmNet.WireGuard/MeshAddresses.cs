using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.WireGuard;

/// <summary>
/// The mesh's own addresses, from the reserved range 240.0.0.0/4, which collides with no private network. 247.0.N is member N in the
/// tunnel, and 247.S.N is member N as seen through the relay in slot S.
/// </summary>
internal static class MeshAddresses
{
    private const byte First = 247;

    public static IPNetwork All { get; } = new(Of(0), 8);

    public static IPAddress Of(ushort number, int slot = 0) => new([First, (byte)slot, (byte)(number >> 8), (byte)number]);

    public static IPNetwork RangeOf(int slot) => new(Of(0, slot), 16);

    /// <summary>The member that has this address in the tunnel; 0 for any other address.</summary>
    public static ushort NumberOf(IPAddress address) => BitsOf(address) is var bits && bits >> 16 == First << 8 ? (ushort)bits : (ushort)0;

    /// <summary>The slot of the relay that an endpoint leads through; 0 for a direct endpoint.</summary>
    public static int SlotOf(IPEndPoint? endpoint) => BitsOf(endpoint?.Address) is var bits && bits >> 24 == First ? (byte)(bits >> 16) : 0;

    /// <summary>Whether another host can have this endpoint outside the tunnel.</summary>
    public static bool IsDirect(IPEndPoint endpoint) => endpoint is { Port: > 0, Address: var address }
        && (address.AddressFamily == AddressFamily.InterNetwork
            ? BitsOf(address) >> 24 is not (0 or 127 or >= 224)
            : address is { IsIPv6Multicast: false, IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false }
                && !address.Equals(IPAddress.IPv6Any) && !address.Equals(IPAddress.IPv6Loopback));

    /// <summary>0 unless it is an IPv4 address.</summary>
    private static uint BitsOf(IPAddress? address)
    {
        Span<byte> bytes = stackalloc byte[4];
        return address?.TryWriteBytes(bytes, out _) == true ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : 0;
    }
}
