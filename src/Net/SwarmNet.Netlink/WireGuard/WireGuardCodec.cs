using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Netlink.Generic;
using SwarmNet.Netlink.Route;
using static SwarmNet.Netlink.Route.RouteConstants;
using static SwarmNet.Netlink.WireGuard.WireGuardConstants;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>The messages of <c>linux/wireguard.h</c>.</summary>
internal static class WireGuardCodec
{
    // struct sockaddr_in: u16 family, be16 port, address. struct sockaddr_in6: the same two, be32 flow, address, u32 scope.
    private const int EndpointBytes4 = 16;
    private const int EndpointBytes6 = 28;

    private static readonly NetlinkAttributeSet _device = new NetlinkAttributeSet(headerBytes: 4)
        .With(WGDEVICE_A_IFINDEX).With(WGDEVICE_A_IFNAME).With(WGDEVICE_A_PRIVATE_KEY).With(WGDEVICE_A_FLAGS).With(WGDEVICE_A_LISTEN_PORT)
        .With(WGDEVICE_A_FWMARK).With(WGDEVICE_A_PEERS);

    internal static NetlinkSchema Schema { get; } = static _ => _device;

    internal static void WriteStart(NetlinkWriter writer, byte command, LinkRef link)
    {
        writer.Append(new GenericHeader(command, WG_GENL_VERSION));
        if (link.Name is null)
        {
            writer.Put(WGDEVICE_A_IFINDEX, link.Index);
        }
        else
        {
            writer.PutString(WGDEVICE_A_IFNAME, link.Name);
        }
    }

    internal static void PutEndpoint(NetlinkWriter writer, IPEndPoint endpoint)
    {
        byte family = AddressEncoding.FamilyOf(endpoint.Address);
        Span<byte> bytes = writer.PutSpan(WGPEER_A_ENDPOINT, family == AF_INET ? EndpointBytes4 : EndpointBytes6);
        MemoryMarshal.Write(bytes, (ushort)family);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[2..], (ushort)endpoint.Port);
        endpoint.Address.TryWriteBytes(bytes[(family == AF_INET ? 4 : 8)..], out _);
        if (family == AF_INET6)
        {
            MemoryMarshal.Write(bytes[24..], (uint)endpoint.Address.ScopeId);
        }
    }

    /// <summary>One message of a device, for <see cref="Join"/>; null when it is broken, so that no part goes missing unseen.</summary>
    internal static bool ReadPart(in NetlinkMessage message, out WireGuardDevice? part)
    {
        var attributes = new AttributePicker(message.Attributes<GenericHeader>());
        var peers = new List<WireGuardPeer>();
        NetlinkAttributeReader list = attributes.TakeNested(WGDEVICE_A_PEERS);
        while (list.TryRead(out NetlinkAttribute item))
        {
            var peer = new AttributePicker(item.Nested);
            peers.Add(ReadPeer(ref peer));
            attributes.Malformed |= peer.Malformed;
        }

        part = new WireGuardDevice
        {
            PrivateKey = TakeSecret(ref attributes, WGDEVICE_A_PRIVATE_KEY),
            PublicKey = attributes.Take<WireGuardKey>(WGDEVICE_A_PUBLIC_KEY),
            ListenPort = attributes.Take<ushort>(WGDEVICE_A_LISTEN_PORT) ?? 0,
            Mark = attributes.Take<uint>(WGDEVICE_A_FWMARK) ?? 0,
            Peers = [.. peers],
        };
        part = attributes.Malformed || list.Malformed ? null : part;
        return true;
    }

    /// <summary>The first message has the settings. A peer whose networks did not fit goes on in the next one, with nothing else but its key.</summary>
    internal static WireGuardDevice Join(IReadOnlyList<WireGuardDevice> parts) => parts[0] with
    {
        Peers =
        [
            .. parts.SelectMany(static part => part.Peers).GroupBy(static peer => peer.PublicKey)
                .Select(static pieces => pieces.First() with { AllowedAddresses = [.. pieces.SelectMany(static piece => piece.AllowedAddresses)] }),
        ],
    };

    private static WireGuardPeer ReadPeer(ref AttributePicker peer)
    {
        var networks = new List<IPNetwork>();
        NetlinkAttributeReader list = peer.TakeNested(WGPEER_A_ALLOWEDIPS);
        while (list.TryRead(out NetlinkAttribute item))
        {
            var allowed = new AttributePicker(item.Nested);
            peer.Malformed |= !AddressEncoding.TryMakeNetwork(
                (byte)(allowed.Take<ushort>(WGALLOWEDIP_A_FAMILY) ?? 0),
                allowed.TakeBytes(WGALLOWEDIP_A_IPADDR),
                allowed.Take<byte>(WGALLOWEDIP_A_CIDR_MASK) ?? byte.MaxValue,
                out IPNetwork network);
            networks.Add(network);
        }

        WireGuardKey? key = peer.Take<WireGuardKey>(WGPEER_A_PUBLIC_KEY);
        peer.Malformed |= list.Malformed || key is null;
        return new WireGuardPeer
        {
            PublicKey = key ?? default,
            PresharedKey = TakeSecret(ref peer, WGPEER_A_PRESHARED_KEY),
            Endpoint = ReadEndpoint(peer.TakeBytes(WGPEER_A_ENDPOINT)),
            KeepaliveSeconds = peer.Take<ushort>(WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL) ?? 0,
            AllowedAddresses = [.. networks],
            Traffic = new WireGuardTraffic(
                ReadTime(peer.TakeBytes(WGPEER_A_LAST_HANDSHAKE_TIME)), peer.Take<ulong>(WGPEER_A_RX_BYTES) ?? 0, peer.Take<ulong>(WGPEER_A_TX_BYTES) ?? 0),
        };
    }

    private static WireGuardSecret? TakeSecret(ref AttributePicker attributes, ushort type) =>
        attributes.Take<WireGuardSecret>(type) is { } secret && secret != default ? secret : null;

    private static IPEndPoint? ReadEndpoint(ReadOnlySpan<byte> bytes) => bytes.Length switch
    {
        EndpointBytes4 => new IPEndPoint(new IPAddress(bytes[4..8]), BinaryPrimitives.ReadUInt16BigEndian(bytes[2..])),
        EndpointBytes6 => new IPEndPoint(new IPAddress(bytes[8..24], MemoryMarshal.Read<uint>(bytes[24..])), BinaryPrimitives.ReadUInt16BigEndian(bytes[2..])),
        _ => null,
    };

    // struct __kernel_timespec: seconds and nanoseconds, both 0 for never.
    private static DateTimeOffset? ReadTime(ReadOnlySpan<byte> bytes) =>
        MemoryMarshal.Cast<byte, long>(bytes) is [> 0 and < 1L << 37 and long seconds, >= 0 and < 1_000_000_000 and long nanoseconds]
            ? DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick)
            : null;
}
