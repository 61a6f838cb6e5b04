using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Netlink.SockDiag.SockDiagConstants;

namespace SwarmNet.Netlink.SockDiag;

/// <summary>The TCP and UDP sockets of one namespace, as ss(8) lists and kills them: sock_diag(7). Thread-safe; calls block.</summary>
public sealed class SockDiagSocket : IDisposable
{
    private readonly NetlinkSocket _socket;

    private SockDiagSocket(NetlinkSocket socket) => _socket = socket;

    /// <summary>Opens a socket in <paramref name="ns"/>, or in the namespace of the process.</summary>
    public static SockDiagSocket Open(NetworkNamespace? ns = null) => new(NetlinkSocket.Open(LibCExtras.NETLINK_SOCK_DIAG, ns));

    /// <summary>Sockets of both address families. For each family the kernel walks the table of the whole machine: for TCP a millisecond or so.</summary>
    /// <param name="protocol">TCP or UDP.</param>
    /// <param name="states">Those in one of these.</param>
    /// <param name="storage">A BPF socket storage, for <see cref="SocketEntry.Storage"/> (Linux 5.7). The kernel tells it of TCP sockets only.</param>
    /// <param name="where">Only those for which this holds are kept.</param>
    /// <exception cref="NetlinkException">ENOENT: the kernel lacks the module <c>tcp_diag</c> or <c>udp_diag</c>.</exception>
    public IReadOnlyList<SocketEntry> GetSockets(ProtocolType protocol, SocketStates states = SocketStates.All, FileDescriptor? storage = null, Func<SocketEntry, bool>? where = null)
    {
        return [.. Get(AddressFamily.InterNetwork), .. Socket.OSSupportsIPv6 ? Get(AddressFamily.InterNetworkV6) : []];

        List<SocketEntry> Get(AddressFamily family)
        {
            var request = new NetlinkWriter(128);
            request.BeginMessage(SOCK_DIAG_BY_FAMILY, NetlinkFlags.Request | NetlinkFlags.Dump, NetlinkSocket.NextSequence());
            WriteRequest(request, family, protocol, states);
            if (storage is not null)
            {
                int storages = request.BeginNested(INET_DIAG_REQ_SK_BPF_STORAGES);
                request.Put(SK_DIAG_BPF_STORAGE_REQ_MAP_FD, storage.Number);
                request.EndNested(storages);
            }

            request.EndMessage();
            return _socket.Query<SocketEntry>(request, Parse, $"list {protocol.ToString().ToUpperInvariant()} sockets");
        }

        bool Parse(in NetlinkMessage message, [MaybeNullWhen(false)] out SocketEntry entry) => SocketEntry.TryParse(message, protocol, out entry) && where?.Invoke(entry) != false;
    }

    /// <summary>Ends sockets: their owners get ECONNABORTED, TCP's peers a reset, and a UDP socket is no longer connected. One that is gone already is no error.</summary>
    /// <exception cref="NetlinkException">EOPNOTSUPP: the kernel lacks CONFIG_INET_DIAG_DESTROY.</exception>
    public void Destroy(IEnumerable<SocketEntry> sockets)
    {
        var batch = new NetlinkBatch();
        foreach (SocketEntry entry in sockets)
        {
            batch.Begin(SOCK_DESTROY, 0, "end socket", $"{entry.Local} to {entry.Remote}", Errno.ENOENT);
            entry.WriteId(WriteRequest(batch, entry.Local.AddressFamily, entry.Protocol, SocketStates.All)[SocketEntry.IdInRequest..]);
            batch.EndMessage();
        }

        // ESTALE: another socket has its addresses now.
        if (!_socket.TryExecute(batch) && batch.Failures.FirstOrDefault(static failure => failure.Errno != Errno.ESTALE) is { } refusal)
        {
            throw refusal;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    /// <summary><c>struct inet_diag_req_v2</c>: family, protocol, extensions, a pad, states, and the socket's id.</summary>
    private static Span<byte> WriteRequest(NetlinkWriter writer, AddressFamily family, ProtocolType protocol, SocketStates states)
    {
        Span<byte> request = writer.Reserve(sizeof_inet_diag_req_v2);
        request[0] = (byte)(family == AddressFamily.InterNetwork ? LibC.AF_INET : LibC.AF_INET6);
        request[1] = protocol is ProtocolType.Tcp or ProtocolType.Udp ? (byte)protocol : throw new ArgumentOutOfRangeException(nameof(protocol), protocol, "It must be TCP or UDP.");
        MemoryMarshal.Write(request[4..], (int)states);
        return request;
    }
}
