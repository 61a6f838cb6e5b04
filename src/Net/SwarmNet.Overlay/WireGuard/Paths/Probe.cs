using System.Buffers.Binary;
using System.Net;
using SwarmNet.Netlink;

namespace SwarmNet.Overlay.WireGuard.Paths;

/// <summary>
/// An ICMP echo (RFC 792) in the tunnel. The peer's kernel answers it even while no process runs the mesh there, and a process that does
/// reads the request's payload.
/// </summary>
/// <remarks>
/// After the 8 bytes of the ICMP header: magic 4, time 8, key 8, flag 1, and then endpoints of 6 bytes each, of which the first is
/// <paramref name="SeenAt"/> or zeros.
/// </remarks>
/// <param name="SentAt">The sender's clock.</param>
/// <param name="KnownNextKey">The fingerprint of the receiver's next key as the sender knows it; 0 if it knows none.</param>
/// <param name="ChangesKey">The sender changes to its next key now.</param>
/// <param name="SeenAt">Where the receiver's packets come from, as the sender sees them.</param>
/// <param name="Mapped">Where relays see the sender's packets come from.</param>
internal sealed record Probe(TimeSpan SentAt, ulong KnownNextKey, bool ChangesKey, IPEndPoint? SeenAt, ValueList<IPEndPoint> Mapped)
{
    private const byte EchoReply = 0;
    private const byte EchoRequest = 8;
    private const int FixedLength = 29;
    private const int EndpointLength = 6;

    public static ReadOnlySpan<byte> Magic => "swg1"u8;

    public static Probe? Parse(ReadOnlySpan<byte> icmp, out bool isReply)
    {
        int count = (icmp.Length - FixedLength) / EndpointLength;
        isReply = icmp is [EchoReply, ..];
        if (count is < 1 or > 1 + PeerMeshMember.MaxRelays || icmp[0] is not (EchoReply or EchoRequest) || !icmp[8..].StartsWith(Magic))
        {
            return null;
        }

        var endpoints = new IPEndPoint[count];
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> bytes = icmp[(FixedLength + (i * EndpointLength))..];
            endpoints[i] = new IPEndPoint(new IPAddress(bytes[..4]), BinaryPrimitives.ReadUInt16BigEndian(bytes[4..]));
        }

        return new Probe(
            new TimeSpan(BinaryPrimitives.ReadInt64BigEndian(icmp[12..])),
            BinaryPrimitives.ReadUInt64BigEndian(icmp[20..]),
            icmp[28] == 1,
            MeshAddresses.IsDirect(endpoints[0]) ? endpoints[0] : null,
            [.. endpoints.Skip(1).Where(MeshAddresses.IsDirect)]);
    }

    /// <summary>The echo request.</summary>
    public byte[] ToBytes()
    {
        var icmp = new byte[FixedLength + ((1 + Mapped.Count) * EndpointLength)];
        icmp[0] = EchoRequest;
        Magic.CopyTo(icmp.AsSpan(8));
        BinaryPrimitives.WriteInt64BigEndian(icmp.AsSpan(12), SentAt.Ticks);
        BinaryPrimitives.WriteUInt64BigEndian(icmp.AsSpan(20), KnownNextKey);
        icmp[28] = ChangesKey ? (byte)1 : (byte)0;
        foreach ((int i, IPEndPoint endpoint) in Mapped.Prepend(SeenAt ?? new IPEndPoint(IPAddress.Any, 0)).Index())
        {
            Span<byte> bytes = icmp.AsSpan(FixedLength + (i * EndpointLength));
            BinaryPrimitives.WriteUInt32BigEndian(bytes, endpoint.Address.ToUInt32());
            BinaryPrimitives.WriteUInt16BigEndian(bytes[4..], (ushort)endpoint.Port);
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
}
