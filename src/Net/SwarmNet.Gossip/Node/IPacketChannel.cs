using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Node;

/// <summary>A node's packets, for one sender and one receiver at a time. Disposing ends a wait.</summary>
internal interface IPacketChannel : IDisposable
{
    /// <summary>Never blocks or throws: a packet may be lost.</summary>
    void Send(MemberAddress target, ReadOnlySpan<byte> packet);

    /// <summary>The next packet, valid until the next call; empty when none comes in time.</summary>
    ReadOnlySpan<byte> Receive(TimeSpan wait, out MemberAddress source);
}
