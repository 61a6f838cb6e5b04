using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>A packet socket on one link, which either sends frames with their offload requests or captures one direction.</summary>
internal sealed unsafe class PacketSocket : IDisposable
{
    // linux/if_packet.h, and ETH_P_ALL in network byte order.
    private const int SolPacket = 263, VnetHeader = 15, Outgoing = 4;
    private const ushort AllProtocols = 0x0300;

    private readonly FileDescriptor _socket;
    private readonly bool _capturesOutgoing;
    private readonly byte[] _buffer = new byte[70_000];

    private PacketSocket(NetworkNamespace ns, string link, ushort protocol, bool capturesOutgoing)
    {
        using Rtnetlink links = Rtnetlink.Open(ns);
        (_socket, _capturesOutgoing) = (ns.OpenSocket(AF_PACKET, SOCK_RAW, 0), capturesOutgoing);
        var address = new sockaddr_ll { sll_family = (ushort)AF_PACKET, sll_protocol = protocol, sll_ifindex = links.GetLink(link).Index };
        Check(bind(_socket.Number, (sockaddr*)&address, sizeof(sockaddr_ll)));
    }

    public static PacketSocket Sender(NetworkNamespace ns, string link) =>
        new PacketSocket(ns, link, 0, false).With(SolPacket, VnetHeader, 1);

    public static PacketSocket Capture(NetworkNamespace ns, string link, bool outgoing) =>
        new PacketSocket(ns, link, AllProtocols, outgoing).With(SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20);

    /// <param name="frame">An Ethernet frame.</param>
    /// <param name="offload">A <c>struct virtio_net_hdr</c>; null = the frame is complete.</param>
    public void Send(byte[] frame, byte[]? offload = null)
    {
        byte[] message = [.. offload ?? new byte[10], .. frame];
        fixed (byte* data = message)
        {
            Check(send(_socket.Number, data, message.Length, 0));
        }
    }

    /// <summary>The frames before the first one for which the condition holds.</summary>
    public List<byte[]> ReceiveUntil(Predicate<byte[]> isLast)
    {
        List<byte[]> frames = [];
        for (long end = Environment.TickCount64 + (long)TestNet.Patience.TotalMilliseconds; Environment.TickCount64 < end;)
        {
            var waiting = new pollfd { fd = _socket.Number, events = POLLIN };
            if (poll(&waiting, 1, 100) <= 0)
            {
                continue;
            }

            sockaddr_ll from;
            socklen_t size = sizeof(sockaddr_ll);
            byte[] frame;
            fixed (byte* data = _buffer)
            {
                frame = _buffer[..Check(recvfrom(_socket.Number, data, _buffer.Length, 0, (sockaddr*)&from, &size))];
            }

            // A frame for another host does not reach the protocols.
            if (from.sll_pkttype == (_capturesOutgoing ? Outgoing : 0))
            {
                if (isLast(frame))
                {
                    return frames;
                }

                frames.Add(frame);
            }
        }

        throw new TimeoutException("The frame that ends a capture did not arrive.");
    }

    public void Dispose() => _socket.Dispose();

    private static int Check(long result) =>
        result >= 0 ? (int)result : throw new LinuxException("packet socket", LinuxException.LastErrno);

    private PacketSocket With(int level, int option, int value)
    {
        Check(setsockopt(_socket.Number, level, option, &value, sizeof(int)));
        return this;
    }
}
