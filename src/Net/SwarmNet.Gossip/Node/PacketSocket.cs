using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Node;

/// <summary>A UDP socket that does not block, used without allocating: one sender and one receiver at a time.</summary>
internal sealed class PacketSocket(Socket socket) : IPacketChannel
{
    private readonly SocketAddress _target = new(socket.AddressFamily);
    private readonly SocketAddress _source = new(socket.AddressFamily);
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(PacketCodec.MaxBytes);

    /// <summary>In sockaddr_in and sockaddr_in6, which both have the port at 2.</summary>
    private readonly Range _host = socket.AddressFamily == AddressFamily.InterNetwork ? 4..8 : 8..24;

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet)
    {
        Span<byte> mapped = stackalloc byte[16];
        var host = _target.Buffer.Span[_host];
        if (target.Write(mapped).Length > host.Length)
        {
            GossipTelemetry.Dropped("Unsendable");
            return;
        }

        mapped[^host.Length..].CopyTo(host);
        BinaryPrimitives.WriteUInt16BigEndian(_target.Buffer.Span[2..], target.Port);
        try
        {
            GossipTelemetry.Sent("udp", socket.SendTo(packet, SocketFlags.None, _target));
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // No route, or no buffer: a lost packet, which the protocol is made for.
            GossipTelemetry.Dropped("Unsendable");
        }
    }

    /// <summary>The next datagram, valid until the next call; empty when none comes in time.</summary>
    public ReadOnlySpan<byte> Receive(TimeSpan wait, out MemberAddress source)
    {
        source = default;
        try
        {
            // The system waits whole milliseconds, and rounds down.
            if (!socket.Poll(1000 * (int)Math.Ceiling(Math.Clamp(wait.TotalMilliseconds, 0, 60_000)), SelectMode.SelectRead))
            {
                return default;
            }

            var length = socket.ReceiveFrom(_buffer, SocketFlags.None, _source);
            source = MemberAddress.Read(_source.Buffer.Span[_host], BinaryPrimitives.ReadUInt16BigEndian(_source.Buffer.Span[2..])) ?? default;
            GossipTelemetry.Received("udp", length);
            return _buffer.AsSpan(0, length);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // An ICMP error of an earlier send, or the end.
            return default;
        }
    }

    /// <summary>Also ends a wait.</summary>
    public void Dispose() => socket.Dispose();
}
