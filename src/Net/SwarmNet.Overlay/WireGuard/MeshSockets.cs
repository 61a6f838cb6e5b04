using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Overlay.WireGuard.Paths;

namespace SwarmNet.Overlay.WireGuard;

/// <summary>The raw sockets for probes and knocks. A raw socket can share the UDP port that WireGuard has bound.</summary>
internal sealed class MeshSockets : IDisposable
{
    private const int UdpHeader = 8;

    private readonly ushort _port;
    private readonly Socket _icmp;
    private readonly Socket _udp;

    public MeshSockets(NetworkNamespace? ns, ushort port)
    {
        _port = port;
        _icmp = Open(ns, ProtocolType.Icmp, BinaryPrimitives.ReadUInt32BigEndian(Probe.Magic));
        try
        {
            _udp = Open(ns, ProtocolType.Udp, Knock.Magic);
        }
        catch
        {
            _icmp.Dispose();
            throw;
        }
    }

    /// <summary>Calls back for what arrives, until this is disposed.</summary>
    public Task ListenAsync(Action<ushort, Probe, bool> onProbe, Action<IPEndPoint, Knock> onKnock) => Task.WhenAll(
        ReceiveAsync(_icmp, (source, icmp) =>
        {
            if (Probe.Parse(icmp, out bool isReply) is { } probe)
            {
                onProbe(MeshAddresses.NumberOf(source), probe, isReply);
            }
        }),
        ReceiveAsync(_udp, (source, udp) =>
        {
            if (BinaryPrimitives.ReadUInt16BigEndian(udp[2..]) == _port && Knock.Parse(udp[UdpHeader..]) is { } knock)
            {
                onKnock(new IPEndPoint(source, BinaryPrimitives.ReadUInt16BigEndian(udp)), knock);
            }
        }));

    public void Send(ushort number, Probe probe) => Send(_icmp, probe.ToBytes(), MeshAddresses.Of(number));

    public void Send(IPEndPoint target, Knock knock)
    {
        var udp = new byte[UdpHeader + Knock.Length];
        BinaryPrimitives.WriteUInt16BigEndian(udp, _port);
        BinaryPrimitives.WriteUInt16BigEndian(udp.AsSpan(2), (ushort)target.Port);
        BinaryPrimitives.WriteUInt16BigEndian(udp.AsSpan(4), (ushort)udp.Length);
        knock.WriteTo(udp.AsSpan(UdpHeader));
        Send(_udp, udp, target.Address);
    }

    public void Dispose()
    {
        _icmp.Dispose();
        _udp.Dispose();
    }

    /// <summary>A socket whose classic BPF filter passes only packets with these four bytes after a transport header of eight.</summary>
    private static unsafe Socket Open(NetworkNamespace? ns, ProtocolType protocol, uint payloadStart)
    {
        const int SolSocket = 1, AttachFilter = 26;
        Socket socket = ns?.CreateSocket(AddressFamily.InterNetwork, SocketType.Raw, protocol)
            ?? new Socket(AddressFamily.InterNetwork, SocketType.Raw, protocol);

        // struct sock_filter, little-endian: ldxb 4*([0]&0xf); ld [x+8]; jeq #k, 0, 1; ret #256; ret #0
        ulong* code =
            stackalloc ulong[] { 0xb1, 0x40 | (8UL << 32), 0x15 | (1UL << 24) | ((ulong)payloadStart << 32), 6 | (256UL << 32), 6 };
        nint* program = stackalloc nint[] { 5, (nint)code };
        socket.SetRawSocketOption(SolSocket, AttachFilter, new ReadOnlySpan<byte>(program, 2 * sizeof(nint)));

        // A large mesh sends its probes in bursts, and one that does not fit counts as lost.
        (socket.Blocking, socket.ReceiveBufferSize, socket.SendBufferSize) = (false, 1 << 20, 1 << 20);
        return socket;
    }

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
        try
        {
            while (true)
            {
                int length = await socket.ReceiveAsync(packet.AsMemory()).ConfigureAwait(false);
                int header = (packet[0] & 0xf) * 4;
                if (length >= header + UdpHeader)
                {
                    take(new IPAddress(packet.AsSpan(12, 4)), packet.AsSpan(header, length - header));
                }
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // It has been disposed. An unconnected raw socket is not told of ICMP errors (raw(7)).
        }
    }
}
