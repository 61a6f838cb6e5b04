using System.Net;

namespace SwarmNet.Gossip;

/// <summary>
/// Carries a node's packets and streams instead of its UDP and TCP sockets, like memberlist's <c>Transport</c>: through a tunnel, a port
/// that is shared with another protocol, or memory in a test. The node has already applied its label and encryption. It cancels its calls
/// when it stops, and does not dispose the transport.
/// </summary>
public interface IGossipTransport
{
    /// <summary>Sends a packet or drops it. The node waits meanwhile, so this must not block. An exception counts as a lost packet.</summary>
    /// <param name="target">A member's advertised address.</param>
    /// <param name="packet">Valid until the call returns.</param>
    void Send(IPEndPoint target, ReadOnlySpan<byte> packet);

    /// <summary>Waits for the next packet, which must stay valid until the next call. An exception stops the node.</summary>
    /// <returns>The packet, and the address that answers go to.</returns>
    ValueTask<(ReadOnlyMemory<byte> Packet, IPEndPoint Source)> ReceiveAsync(CancellationToken cancellationToken);

    /// <summary>Opens a stream for one exchange. The node disposes it. An exception fails this exchange only.</summary>
    ValueTask<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken);

    /// <summary>Waits for a stream that another node opened. The node disposes it. After an exception the node calls again.</summary>
    ValueTask<(Stream Stream, IPEndPoint Source)> AcceptAsync(CancellationToken cancellationToken);
}
