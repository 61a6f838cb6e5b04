using System.Buffers.Binary;
using System.Net;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The IPv6 addresses of servers on the ingress overlay: their IPv4 address behind a fixed prefix. Nobody hands them out or announces them, and they are seen on the
/// ingress overlay only.
/// </summary>
public static class MeshAddress
{
    /// <summary>96 bits of a unique local address (RFC 4193), chosen at random once.</summary>
    public static IPNetwork Prefix { get; } = IPNetwork.Parse("fd9c:51e3:7a06::/96");

    private static readonly UInt128 _prefix = BinaryPrimitives.ReadUInt128BigEndian(Prefix.BaseAddress.GetAddressBytes());

    /// <summary>The IPv6 address of the server with this IPv4 address.</summary>
    /// <exception cref="ArgumentException">It is no IPv4 address.</exception>
    public static IPAddress Of(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        Write(address.ToUInt32(), bytes);
        return new IPAddress(bytes);
    }

    internal static void Write(uint address, Span<byte> to) => BinaryPrimitives.WriteUInt128BigEndian(to, _prefix | address);

    /// <summary>The IPv4 address of a server, given by either of its addresses; 0 for any other IPv6 address.</summary>
    internal static uint ServerOf(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out int length);
        return length == 4 || Prefix.Contains(address) ? BinaryPrimitives.ReadUInt32BigEndian(bytes[(length - 4)..]) : 0;
    }
}
