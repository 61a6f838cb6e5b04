using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Firewall;

/// <summary>What an <see cref="InputGate"/> treats differently. Of a port, only the protocol and the number count.</summary>
public sealed record GateExceptions
{
    /// <summary>Clients that reach all published ports without the input rules, such as the other hosts of a cluster.</summary>
    public ValueList<IPAddress> TrustedClients { get; init; }

    /// <summary>Ports that every client reaches without the input rules.</summary>
    public ValueList<GuardedPort> ExemptPorts { get; init; }

    /// <summary>Ports whose packets have <see cref="InputGate.Mark"/>, so that one input rule can accept them all.</summary>
    public ValueList<GuardedPort> MarkedPorts { get; init; }
}
