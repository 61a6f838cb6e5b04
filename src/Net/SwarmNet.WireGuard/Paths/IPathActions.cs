using System.Net;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Paths;

/// <summary>What a <see cref="PathSelector"/> asks its host to do, in this order. None of it may call the selector.</summary>
internal interface IPathActions
{
    /// <summary>Gives the device <see cref="PeerState.Endpoint"/>.</summary>
    void SetEndpoint(PeerState peer);

    /// <summary>Gives the device a peer with <see cref="PeerState.Key"/>, and moves the member's addresses there.</summary>
    void AddPeer(PeerState peer);

    void RemovePeer(WireGuardKey key);

    /// <summary>Gives the device this host's next private key.</summary>
    void UseNextKey();

    void Send(PeerState peer, Probe probe);

    void Send(IPEndPoint target, Knock knock);

    /// <summary>An unpredictable number.</summary>
    ulong NewNonce();
}
