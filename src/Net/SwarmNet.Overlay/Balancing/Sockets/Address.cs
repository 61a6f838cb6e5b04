using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// An address in the maps: 16 bytes in the network's order, IPv4 as <c>::ffff:a.b.c.d</c>. So one table serves both families, and the IPv6 sockets on which .NET and Java speak IPv4.
/// </summary>
internal readonly record struct Address(uint Word0, uint Word1, uint Word2, uint Word3)
{
    /// <summary><see cref="Word2"/> of an IPv4 address.</summary>
    public const uint Mapped = 0xffff_0000;

    /// <summary>The first two words.</summary>
    public ulong Head => Word0 | ((ulong)Word1 << 32);

    public static Address Of(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        return address.AddressFamily == AddressFamily.InterNetwork ? new(0, 0, Mapped, MemoryMarshal.Read<uint>(bytes)) : MemoryMarshal.Read<Address>(bytes);
    }

    public IPAddress ToIPAddress() => (Word0, Word1, Word2) == (0, 0, Mapped) ? new IPAddress(Word3) : new IPAddress(MemoryMarshal.AsBytes(new ReadOnlySpan<Address>(in this)));
}
