namespace SwarmNet.Overlay.Policy;

/// <summary>Allows clients to connect to a workload.</summary>
/// <param name="From">A <see cref="Workload.Name"/> or a <see cref="Workload.Group"/>; null for every client.</param>
/// <param name="Ports">The workload's ports.</param>
public readonly record struct AcceptRule(string? From, PolicyPorts Ports = default);
