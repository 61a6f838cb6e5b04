using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Tmds.Linux;
using static SwarmNet.Netlink.SockDiag.SockDiagConstants;

namespace SwarmNet.Netlink.SockDiag;

/// <summary>An IPv4 or IPv6 socket: <c>struct inet_diag_msg</c>. An IPv6 socket that speaks IPv4 has IPv4-mapped addresses.</summary>
/// <param name="Protocol">TCP or UDP.</param>
/// <param name="State">One of them.</param>
/// <param name="Local">Its own end.</param>
/// <param name="Remote">Where its packets go; port 0 when it is not connected.</param>
public sealed record SocketEntry(ProtocolType Protocol, SocketStates State, IPEndPoint Local, IPEndPoint Remote)
{
    // struct inet_diag_sockid: ports (be16), addresses (16 bytes each), interface, cookie.
    internal const int LocalPortAt = 0, RemotePortAt = 2, LocalAt = 4, RemoteAt = 20, LinkAt = 36, CookieAt = 40;
    internal const int IdInMessage = 4, IdInRequest = 8, UserAt = 64, InodeAt = 68;

    /// <summary>Index of the interface that it is bound to; 0 = none.</summary>
    public int Link { get; init; }

    /// <summary>Its SO_COOKIE: never given to another socket.</summary>
    public ulong Cookie { get; init; }

    /// <summary>What <c>/proc/PID/fd</c> shows of it; 0 when no process has it.</summary>
    public uint Inode { get; init; }

    /// <summary>Its owner's user id.</summary>
    public uint User { get; init; }

    /// <summary>Its value in the BPF socket storage that was asked for; empty when it has none.</summary>
    public ReadOnlyMemory<byte> Storage { get; init; }

    /// <summary>Reads an answer to a request for sockets of this protocol, which the answer does not repeat; false when it is none.</summary>
    public static bool TryParse(in NetlinkMessage message, ProtocolType protocol, [MaybeNullWhen(false)] out SocketEntry entry)
    {
        ReadOnlySpan<byte> payload = message.Payload;
        if (message.Type != SOCK_DIAG_BY_FAMILY || payload.Length < sizeof_inet_diag_msg || (payload[0] != LibC.AF_INET && payload[0] != LibC.AF_INET6) || payload[1] > 30)
        {
            entry = null;
            return false;
        }

        int length = payload[0] == LibC.AF_INET ? 4 : 16;
        ReadOnlySpan<byte> id = payload[IdInMessage..];
        entry = new SocketEntry(
            protocol,
            (SocketStates)(1 << payload[1]),
            new IPEndPoint(new IPAddress(id.Slice(LocalAt, length)), BinaryPrimitives.ReadUInt16BigEndian(id[LocalPortAt..])),
            new IPEndPoint(new IPAddress(id.Slice(RemoteAt, length)), BinaryPrimitives.ReadUInt16BigEndian(id[RemotePortAt..])))
        {
            Link = MemoryMarshal.Read<int>(id[LinkAt..]),
            Cookie = MemoryMarshal.Read<ulong>(id[CookieAt..]),
            User = MemoryMarshal.Read<uint>(payload[UserAt..]),
            Inode = MemoryMarshal.Read<uint>(payload[InodeAt..]),
            Storage = message.Attributes(sizeof_inet_diag_msg).TryFind(INET_DIAG_SK_BPF_STORAGES, out NetlinkAttribute all)
                && all.Nested.TryFind(SK_DIAG_BPF_STORAGE, out NetlinkAttribute one) && one.Nested.TryFind(SK_DIAG_BPF_STORAGE_MAP_VALUE, out NetlinkAttribute value)
                ? value.Value.ToArray()
                : default,
        };
        return true;
    }

    internal void WriteId(Span<byte> id)
    {
        BinaryPrimitives.WriteUInt16BigEndian(id[LocalPortAt..], (ushort)Local.Port);
        BinaryPrimitives.WriteUInt16BigEndian(id[RemotePortAt..], (ushort)Remote.Port);
        Local.Address.TryWriteBytes(id[LocalAt..], out _);
        Remote.Address.TryWriteBytes(id[RemoteAt..], out _);
        MemoryMarshal.Write(id[LinkAt..], Link);
        MemoryMarshal.Write(id[CookieAt..], Cookie);
    }
}
