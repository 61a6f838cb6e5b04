namespace SwarmNet.EngineApi.Mapping;

/// <summary>One service on a network.</summary>
/// <param name="Name">Service name.</param>
/// <param name="Vip">The VIP; empty for a service without one.</param>
/// <param name="Ports">Published ports in Docker's words.</param>
/// <param name="Tasks">Running tasks.</param>
internal sealed record NetworkService(string Name, string Vip, IReadOnlyList<string> Ports, IReadOnlyList<NetworkTask> Tasks);
