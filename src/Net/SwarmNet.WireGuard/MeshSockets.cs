using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.WireGuard.Paths;

namespace SwarmNet.WireGuard;

/// <summary>The raw sockets for probes and knocks. A raw socket can share the UDP port that WireGuard has bound.</summary>
internal sealed class MeshSockets : IDisposable
{
    private const int UdpHeader = 8;

    private readonly ushort _port;
    private readonly Socket _icmp;
    private readonly List<Socket> _udp = [];

    public MeshSockets(NetworkNamespace? ns, ushort port)
    {
        const int SolIPv6 = 41, IPv6Checksum = 7, ChecksumOffset = 6;
        _port = port;
        _icmp = Open(ns, AddressFamily.InterNetwork, ProtocolType.Icmp, BinaryPrimitives.ReadUInt32BigEndian(Probe.Magic));
        try
        {
            _udp.Add(Open(ns, AddressFamily.InterNetwork, ProtocolType.Udp, Knock.Magic));
            if (Socket.OSSupportsIPv6)
            {
                // Over IPv6, UDP must have a checksum (RFC 8200 §8.1).
                _udp.Add(Open(ns, AddressFamily.InterNetworkV6, ProtocolType.Udp, Knock.Magic));
                _udp[^1].SetRawSocketOption(SolIPv6, IPv6Checksum, BitConverter.GetBytes(ChecksumOffset));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Calls back for what arrives, until this is disposed.</summary>
    public Task ListenAsync(Action<ushort, Probe, bool> onProbe, Action<IPEndPoint, Knock> onKnock) => Task.WhenAll(
    [
        ReceiveAsync(_icmp, (source, icmp) =>
        {
            if (Probe.Parse(icmp, out bool isReply) is { } probe)
            {
                onProbe(MeshAddresses.NumberOf(source), probe, isReply);
            }
        }),
        .. _udp.Select(socket => ReceiveAsync(socket, (source, udp) =>
        {
            if (BinaryPrimitives.ReadUInt16BigEndian(udp[2..]) == _port && Knock.Parse(udp[UdpHeader..]) is { } knock)
            {
                onKnock(new IPEndPoint(source, BinaryPrimitives.ReadUInt16BigEndian(udp)), knock);
            }
        })),
    ]);

    public void Send(ushort number, Probe probe) => Send(_icmp, probe.ToBytes(), MeshAddresses.Of(number));

    public void Send(IPEndPoint target, Knock knock)
    {
        var udp = new byte[UdpHeader + Knock.Length];
        BinaryPrimitives.WriteUInt16BigEndian(udp, _port);
        BinaryPrimitives.WriteUInt16BigEndian(udp.AsSpan(2), (ushort)target.Port);
        BinaryPrimitives.WriteUInt16BigEndian(udp.AsSpan(4), (ushort)udp.Length);
        knock.WriteTo(udp.AsSpan(UdpHeader));
        if (_udp.Find(socket => socket.AddressFamily == target.AddressFamily) is { } socket)
        {
            Send(socket, udp, target.Address);
        }
    }

    public void Dispose()
    {
        _icmp.Dispose();
        _udp.ForEach(static socket => socket.Dispose());
    }

    /// <summary>A socket whose classic BPF filter passes only packets with these four bytes after a transport header of eight.</summary>
    private static unsafe Socket Open(NetworkNamespace? ns, AddressFamily family, ProtocolType protocol, uint payloadStart)
    {
        const int SolSocket = 1, AttachFilter = 26;
        Socket socket = ns?.CreateSocket(family, SocketType.Raw, protocol) ?? new Socket(family, SocketType.Raw, protocol);

        // struct sock_filter, little-endian: ldxb 4*([0]&0xf); ld [x+8]; jeq #k, 0, 1; ret #256; ret #0
        // An IPv6 socket gets no IP header, so its first instruction is ldx #0.
        ulong* code = stackalloc ulong[]
        {
            family == AddressFamily.InterNetwork ? 0xb1UL : 0x01,
            0x40 | (8UL << 32), 0x15 | (1UL << 24) | ((ulong)payloadStart << 32), 6 | (256UL << 32), 6,
        };
        nint* program = stackalloc nint[] { 5, (nint)code };
        socket.SetRawSocketOption(SolSocket, AttachFilter, new ReadOnlySpan<byte>(program, 2 * sizeof(nint)));

        // A large mesh sends its probes in bursts, and one that does not fit counts as lost.
        (socket.Blocking, socket.ReceiveBufferSize, socket.SendBufferSize) = (false, 1 << 20, 1 << 20);

        // .NET tells the sender's address only on a socket that is bound.
        socket.Bind(AnyOf(socket));
        return socket;
    }

    private static IPEndPoint AnyOf(Socket socket) =>
        new(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);

    private static void Send(Socket socket, byte[] packet, IPAddress target)
    {
        try
        {
            socket.SendTo(packet, new IPEndPoint(target, 0));
        }
        catch (SocketException)
        {
            // There is no route, or a firewall refuses. The missing answer has the right effect.
        }
    }

    private static async Task ReceiveAsync(Socket socket, Action<IPAddress, ReadOnlySpan<byte>> take)
    {
        var packet = new byte[256];
        bool isIPv4 = socket.AddressFamily == AddressFamily.InterNetwork;
        IPEndPoint anybody = AnyOf(socket);
        try
        {
            while (true)
            {
                SocketReceiveFromResult received = await socket.ReceiveFromAsync(packet.AsMemory(), anybody).ConfigureAwait(false);
                int header = isIPv4 ? (packet[0] & 0xf) * 4 : 0;
                if (received.ReceivedBytes >= header + UdpHeader)
                {
                    take(((IPEndPoint)received.RemoteEndPoint).Address, packet.AsSpan(header..received.ReceivedBytes));
                }
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // It has been disposed. An unconnected raw socket is not told of ICMP errors (raw(7)).
        }
    }
}
