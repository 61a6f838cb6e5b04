namespace SwarmNet.Agent.Network;

/// <summary>An encrypted tunnel between the nodes, below their overlay networks.</summary>
/// <param name="Link">The link by which VXLAN packets leave; null while they still take the uplink.</param>
/// <param name="Mtu">The largest VXLAN packet that it carries unfragmented, in bytes.</param>
/// <param name="IsOnlyPath">VXLAN packets outside it are dropped, so encrypted networks need no ESP.</param>
internal sealed record NodeTunnel(string? Link, int Mtu, bool IsOnlyPath);
