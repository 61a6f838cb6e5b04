using System.Buffers.Binary;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Frontend = <see cref="PortFrontend"/>; target = backend's IPv4 address and port, <c>address &lt;&lt; 16 | port</c>. In registers every part is
/// padded to 4 bytes at its end. In a table of IPv6 the backend is its <see cref="MeshAddress"/>, and all ports are on every address.
/// </summary>
internal sealed class PortCodec(NfFamily family = NfFamily.Ip) : FrontendCodec
{
    /// <summary>A single port on every address of the host.</summary>
    public const int AnyWay = 0;

    private const int RangeWay = 1;
    private const int AddressWay = 2;

    private readonly bool _isIPv6 = family == NfFamily.Ip6;

    /// <summary>The ways, most special first: an address of the host, any address, ranges.</summary>
    public IReadOnlyList<int> WaysInOrder => _isIPv6 ? [AnyWay, RangeWay] : [AddressWay, AnyWay, RangeWay];

    public override NfFamily Family => family;

    public override IReadOnlyList<(ushort State, uint Seconds)> BusyTcpSeconds =>
        [(NfCtTimeoutState.TcpTimeWait, TrackingRules.TimeWaitSeconds)];

    public override NfType Frontend => NfType.Concat(NfType.Ipv4Address, NfType.InetProtocol, NfType.InetService);

    public override NfType Slot => NfType.Concat(NfType.Ipv4Address, NfType.InetProtocol, NfType.InetService, NfType.Mark);

    public override NfType Client => NfType.Concat(NfType.Ipv4Address, NfType.InetProtocol, NfType.InetService, Address);

    public override NfType Target => NfType.Concat(Address, NfType.InetService);

    public override NfType Pair => NfType.Concat(NfType.Ipv4Address, NfType.InetProtocol, NfType.InetService, Address, NfType.InetService);

    public override int FrontendLength => 12;

    public override int TargetLength => SourceLength + 4;

    public override IReadOnlyList<string> Ways { get; } = family == NfFamily.Ip6 ? ["", "range_"] : ["", "range_", "at_"];

    public override IReadOnlyList<int> FrontendParts => [4, 1, 2];

    public override IReadOnlyList<int> TargetParts => [SourceLength, 2];

    private NfType Address => _isIPv6 ? NfType.Ipv6Address : NfType.Ipv4Address;

    public override int WayOf(ulong frontend)
    {
        PortFrontend port = PortFrontend.Of(frontend);
        return port.IsRange ? RangeWay : port.Address == 0 ? AnyWay : AddressWay;
    }

    public override bool IsRange(int way) => way == RangeWay;

    public override NfRule Load(NfRule rule, int way) => (way == AddressWay ? rule.Ipv4Destination(NfRegister.R0) : rule.Immediate(NfRegister.R0, [0, 0, 0, 0]))
        .Meta(NfMetaKey.L4Protocol, NfRegister.R1).DestinationPort(NfRegister.R2);

    public override NfRule LoadOriginal(NfRule rule, int way) => (way == AddressWay
            ? rule.Conntrack(NfCtKey.DestinationIpv4, NfRegister.R0, NfCtDirection.Original)
            : rule.Immediate(NfRegister.R0, [0, 0, 0, 0]))
        .Meta(NfMetaKey.L4Protocol, NfRegister.R1).Conntrack(NfCtKey.DestinationPort, NfRegister.R2, NfCtDirection.Original);

    public override NfRule LoadTarget(NfRule rule, NfRegister to) => (_isIPv6 ? rule.Ipv6Destination(to) : rule.Ipv4Destination(to)).DestinationPort(BehindAddress(to));

    // Of a range the port stays as it is; the kernel cannot add to it.
    public override NfRule Translate(NfRule rule, NfRegister target, int way) => way == RangeWay
        ? rule.DestinationNat(target, family: family)
        : rule.DestinationNat(target, BehindAddress(target), family);

    public override void WriteFrontend(ulong frontend, Span<byte> to)
    {
        PortFrontend port = PortFrontend.Of(frontend);
        Write(to, port, port.Port);
    }

    public override void WriteLast(ulong frontend, Span<byte> to)
    {
        PortFrontend port = PortFrontend.Of(frontend);
        Write(to, port, port.LastPort);
    }

    public override ulong ReadFrontend(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) => new PortFrontend(
        BinaryPrimitives.ReadUInt32BigEndian(first), first[4], BinaryPrimitives.ReadUInt16BigEndian(first[8..]), BinaryPrimitives.ReadUInt16BigEndian(last[8..])).Id;

    public override bool Covers(ulong frontend, ReadOnlySpan<byte> key) =>
        PortFrontend.Of(frontend).Covers(BinaryPrimitives.ReadUInt32BigEndian(key), key[4], BinaryPrimitives.ReadUInt16BigEndian(key[8..]));

    public override void WriteTarget(ulong target, Span<byte> to)
    {
        to[..TargetLength].Clear();
        if (_isIPv6)
        {
            MeshAddress.Write((uint)(target >> 16), to);
        }
        else
        {
            BinaryPrimitives.WriteUInt32BigEndian(to, (uint)(target >> 16));
        }

        BinaryPrimitives.WriteUInt16BigEndian(to[SourceLength..], (ushort)target);
    }

    public override ulong ReadTarget(ReadOnlySpan<byte> from) =>
        ((ulong)BinaryPrimitives.ReadUInt32BigEndian(from[(SourceLength - 4)..]) << 16) | BinaryPrimitives.ReadUInt16BigEndian(from[SourceLength..]);

    private NfRegister BehindAddress(NfRegister address) => address + (uint)(SourceLength / 4);

    private static void Write(Span<byte> to, PortFrontend frontend, ushort port)
    {
        to[..12].Clear();
        BinaryPrimitives.WriteUInt32BigEndian(to, frontend.Address);
        to[4] = frontend.Protocol;
        BinaryPrimitives.WriteUInt16BigEndian(to[8..], port);
    }
}
