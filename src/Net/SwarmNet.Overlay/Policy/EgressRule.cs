using System.Net;

namespace SwarmNet.Overlay.Policy;

/// <summary>Allows a workload to connect to addresses outside of its overlay networks.</summary>
/// <param name="To">IPv4 or IPv6 addresses.</param>
/// <param name="Ports">Their ports.</param>
public readonly record struct EgressRule(IPNetwork To, PolicyPorts Ports = default);
