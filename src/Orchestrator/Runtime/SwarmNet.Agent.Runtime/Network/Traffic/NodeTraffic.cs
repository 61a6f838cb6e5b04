namespace SwarmNet.Agent.Network.Traffic;

/// <summary>A node's share of the swarm's traffic map: those of all nodes add up to it.</summary>
/// <param name="Age">Since it was read from the kernel.</param>
/// <param name="Edges">As <see cref="TrafficEdge.Merge"/> leaves them.</param>
public sealed record NodeTraffic(TimeSpan Age, IReadOnlyList<TrafficEdge> Edges);
