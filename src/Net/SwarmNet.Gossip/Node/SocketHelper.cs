using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Gossip.Node;

/// <summary>Opens the two sockets of a node, on one port.</summary>
internal static class SocketHelper
{
    /// <summary>A port that is free for TCP may be taken for UDP.</summary>
    private const int FreePortAttempts = 10;

    public static (Socket Udp, Socket Tcp) Bind(IPEndPoint endPoint)
    {
        for (var attempt = 1; ; attempt++)
        {
            Socket? udp = null, tcp = null;
            try
            {
                tcp = new(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

                // Bursts of gossip: memberlist asks for 2 MiB too.
                udp = new(endPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { ReceiveBufferSize = 2 << 20, Blocking = false };
                if (endPoint.Address.Equals(IPAddress.IPv6Any))
                {
                    tcp.DualMode = udp.DualMode = true;
                }

                tcp.Bind(endPoint);
                tcp.Listen();
                udp.Bind(tcp.LocalEndPoint!);
                return (udp, tcp);
            }
            catch (SocketException error)
            {
                udp?.Dispose();
                tcp?.Dispose();
                if (endPoint.Port != 0 || attempt == FreePortAttempts)
                {
                    throw new GossipException($"The gossip address {endPoint} cannot be listened on ({error.SocketErrorCode}); is it this host's, or is another process using it?", error);
                }
            }
        }
    }
}
