namespace SwarmNet.Engine.Firewall;

/// <summary>A chain of a host's firewall that blocks traffic which the swarm needs.</summary>
/// <param name="Chain">For example <c>chain INPUT of iptables-nft</c>.</param>
/// <param name="Traffic">A port of the host such as <c>4789/udp</c>, or <c>esp</c>; for forwarded traffic, a description.</param>
/// <param name="Command">The shell command that accepts it.</param>
/// <param name="IsForwarded">Whether it is traffic of containers rather than of the host.</param>
/// <param name="IsCertain">False when the chain blocks it for some peers only, or might.</param>
public sealed record FirewallBlock(string Chain, string Traffic, string Command, bool IsForwarded, bool IsCertain);
