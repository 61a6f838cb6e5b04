namespace SwarmNet.Agent.Network.Traffic;

/// <summary>A node's share of the swarm's traffic map: those of all nodes add up to it.</summary>
/// <param name="Age">Since it was read from the kernel.</param>
/// <param name="Edges">As <see cref="TrafficEdge.Merge"/> leaves them.</param>
public sealed record NodeTraffic(TimeSpan Age, IReadOnlyList<TrafficEdge> Edges)
{
    /// <summary>Connections through the gateway, by the address that they lead to; null if there are none.</summary>
    public IReadOnlyList<TrafficEdge>? Egress { get; init; }

    /// <summary>Attempts that the network policy has denied since the node got it; null if there are none.</summary>
    public IReadOnlyList<TrafficEdge>? Denied { get; init; }

    /// <summary>The same for audit mode, which lets them pass.</summary>
    public IReadOnlyList<TrafficEdge>? Audited { get; init; }
}
