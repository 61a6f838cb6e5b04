using System.Buffers.Binary;
using System.Net;

namespace SwarmNet.Gossip.Wire;

/// <summary>An address and a port as a value. IPv4 is kept mapped (RFC 4291, section 2.5.5.2): Go sends either form.</summary>
internal readonly record struct MemberAddress(UInt128 Host, ushort Port)
{
    public bool IsIPv4 => Host >> 32 == 0xFFFF;

    public static MemberAddress From(IPEndPoint endPoint) => Read(endPoint.Address.GetAddressBytes(), (ushort)endPoint.Port) ?? default;

    public static MemberAddress? Read(ReadOnlySpan<byte> host, ushort port) => port == 0 ? null : host.Length switch
    {
        4 => new((0xFFFFul << 32) | BinaryPrimitives.ReadUInt32BigEndian(host), port),
        16 => new(BinaryPrimitives.ReadUInt128BigEndian(host), port),
        _ => null,
    };

    /// <summary>Fills 16 bytes; returns those that count.</summary>
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        BinaryPrimitives.WriteUInt128BigEndian(buffer, Host);
        return buffer[(IsIPv4 ? 12 : 0)..16];
    }

    public IPEndPoint ToEndPoint() => new(new IPAddress(Write(stackalloc byte[16])), Port);

    public override string ToString() => ToEndPoint().ToString();
}
