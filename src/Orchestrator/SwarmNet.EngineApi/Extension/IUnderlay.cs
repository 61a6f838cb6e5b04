using SwarmNet.Agent.Session;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>A tunnel that carries a node's gossip and overlays. It starts before they do, and outlives this object.</summary>
internal interface IUnderlay : ISessionFeature, IAsyncDisposable
{
    /// <summary>Puts the stored tunnel into force. A node that joins also waits for its first path.</summary>
    Task StartAsync(bool isJoining, CancellationToken cancellationToken);

    /// <summary>Where a host without an IPv4 route reaches a manager; null if it needs or knows no such address.</summary>
    string? IPv6AddressOf(Peer manager);

    /// <summary>The node leaves its swarm. Its session must have ended.</summary>
    Task RemoveAsync();
}
