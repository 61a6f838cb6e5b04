using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink;

namespace SwarmNet.WireGuard.Paths;

/// <summary>
/// An ICMP echo (RFC 792) in the tunnel. The peer's kernel answers it even while no process runs the mesh there, and a process that does
/// reads the request's payload.
/// </summary>
/// <remarks>
/// After the 8 bytes of the ICMP header: magic 4, time 8, key 8, kind 1, in version 2 the token 8, and then the endpoints, of which the
/// first is <paramref name="SeenAt"/> or zeros. An endpoint has 6 bytes in version 1, and 18 in version 2. Version 2 has at least two, so
/// that a reader of version 1 finds it too long.
/// </remarks>
/// <param name="Kind">Its version and purpose.</param>
/// <param name="SentAt">The sender's clock.</param>
/// <param name="KnownNextKey">The fingerprint of the receiver's next key as the sender knows it; 0 if it knows none.</param>
/// <param name="Token">What the receiver's knocks must quote when it changes to that key. Only version 2 has it.</param>
/// <param name="SeenAt">Where the receiver's packets come from, as the sender sees them.</param>
/// <param name="Mapped">Where relays see the sender's packets come from.</param>
internal sealed record Probe(
    ProbeKind Kind, TimeSpan SentAt, ulong KnownNextKey, ulong Token, IPEndPoint? SeenAt, ValueList<IPEndPoint> Mapped)
{
    private const byte EchoReply = 0;
    private const byte EchoRequest = 8;
    private const int KindOffset = 28;

    public static ReadOnlySpan<byte> Magic => "swg1"u8;

    public static Probe? Parse(ReadOnlySpan<byte> icmp, out bool isReply)
    {
        isReply = icmp is [EchoReply, ..];
        if (icmp.Length <= KindOffset || icmp[0] is not (EchoReply or EchoRequest) || !icmp[8..].StartsWith(Magic))
        {
            return null;
        }

        var kind = (ProbeKind)icmp[KindOffset];
        (int start, int size) = LayoutOf(kind);
        int count = (icmp.Length - start) / (size + 2);
        if (count is < 1 or > 1 + PeerMeshMember.MaxRelays || !Enum.IsDefined(kind))
        {
            return null;
        }

        var endpoints = new IPEndPoint[count];
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> bytes = icmp[(start + (i * (size + 2)))..];
            var address = new IPAddress(bytes[..size]);
            ushort port = BinaryPrimitives.ReadUInt16BigEndian(bytes[size..]);
            endpoints[i] = new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
        }

        return new Probe(
            kind,
            new TimeSpan(BinaryPrimitives.ReadInt64BigEndian(icmp[12..])),
            BinaryPrimitives.ReadUInt64BigEndian(icmp[20..]),
            kind >= ProbeKind.Version2 ? BinaryPrimitives.ReadUInt64BigEndian(icmp[(KindOffset + 1)..]) : 0,
            MeshAddresses.IsDirect(endpoints[0]) ? endpoints[0] : null,
            [.. endpoints.Skip(1).Where(MeshAddresses.IsDirect)]);
    }

    /// <summary>The echo request. Version 1 leaves IPv6 endpoints out.</summary>
    public byte[] ToBytes()
    {
        (int start, int size) = LayoutOf(Kind);
        var icmp = new byte[start + (Math.Max(1 + Mapped.Count, Kind >= ProbeKind.Version2 ? 2 : 1) * (size + 2))];
        icmp[0] = EchoRequest;
        Magic.CopyTo(icmp.AsSpan(8));
        BinaryPrimitives.WriteInt64BigEndian(icmp.AsSpan(12), SentAt.Ticks);
        BinaryPrimitives.WriteUInt64BigEndian(icmp.AsSpan(20), KnownNextKey);
        icmp[KindOffset] = (byte)Kind;
        if (Kind >= ProbeKind.Version2)
        {
            BinaryPrimitives.WriteUInt64BigEndian(icmp.AsSpan(KindOffset + 1), Token);
        }

        foreach ((int i, IPEndPoint? endpoint) in Mapped.Prepend(SeenAt).Index())
        {
            if (endpoint is not null && (Kind >= ProbeKind.Version2 || endpoint.AddressFamily == AddressFamily.InterNetwork))
            {
                Span<byte> bytes = icmp.AsSpan(start + (i * (size + 2)));
                (Kind >= ProbeKind.Version2 ? endpoint.Address.MapToIPv6() : endpoint.Address).TryWriteBytes(bytes, out _);
                BinaryPrimitives.WriteUInt16BigEndian(bytes[size..], (ushort)endpoint.Port);
            }
        }

        // RFC 1071.
        uint sum = 0;
        for (int i = 0; i < icmp.Length; i++)
        {
            sum += i % 2 == 0 ? (uint)icmp[i] << 8 : icmp[i];
        }

        sum = (sum & 0xffff) + (sum >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(icmp.AsSpan(2), (ushort)~(sum + (sum >> 16)));
        return icmp;
    }

    private static (int FirstEndpoint, int AddressBytes) LayoutOf(ProbeKind kind) =>
        kind >= ProbeKind.Version2 ? (KindOffset + 1 + sizeof(ulong), 16) : (KindOffset + 1, 4);
}

/// <summary>The version and purpose of a <see cref="Probe"/>.</summary>
internal enum ProbeKind : byte
{
    /// <summary>From a host that knows no other version.</summary>
    Version1,

    /// <summary>In version 1: the sender is about to change to its next key.</summary>
    Version1KeyChange,

    /// <summary>In version 1, from a host that also reads version 2. Older hosts take it for <see cref="Version1"/>.</summary>
    Offer,

    Version2,

    /// <summary>In version 2: answers <see cref="KnockKind.KeyChanged"/>.</summary>
    KeyChangeSeen,
}
