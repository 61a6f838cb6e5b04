using System.Net;
using System.Net.Sockets;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>A client's address and port, as a value that needs no allocation.</summary>
/// <param name="Address">IPv6 as a number; IPv4 is mapped into it (RFC 4291 §2.5.5.2).</param>
/// <param name="Port">UDP or TCP.</param>
public readonly record struct DnsPeer(UInt128 Address, ushort Port)
{
    /// <summary>From a <c>sockaddr_in</c> or a <c>sockaddr_in6</c>, in which every system has address and port at the same places.</summary>
    public static DnsPeer From(ReadOnlySpan<byte> socketAddress, AddressFamily family) => new(
        family == AddressFamily.InterNetwork ? 0xffff_0000_0000ul | ReadUInt32BigEndian(socketAddress[4..]) : ReadUInt128BigEndian(socketAddress[8..]),
        ReadUInt16BigEndian(socketAddress[2..]));

    /// <summary>From the framework's type.</summary>
    public static DnsPeer From(IPEndPoint endPoint) => From(endPoint.Serialize().Buffer.Span, endPoint.AddressFamily);

    /// <summary>As the framework's type.</summary>
    public IPEndPoint ToEndPoint()
    {
        Span<byte> bytes = stackalloc byte[16];
        WriteUInt128BigEndian(bytes, Address);
        return new(new IPAddress(Address >> 32 == 0xffff ? bytes[12..] : bytes), Port);
    }

    /// <inheritdoc/>
    public override string ToString() => ToEndPoint().ToString();
}
