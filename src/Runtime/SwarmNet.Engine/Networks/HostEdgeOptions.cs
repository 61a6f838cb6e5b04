using System.Net;
using SwarmNet.Engine.Names;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>What a <see cref="HostEdge"/> is.</summary>
public sealed record HostEdgeOptions
{
    /// <summary>Name of the link that holds the gateway's address.</summary>
    public string GatewayBridge { get; init; } = "swarm_gwbridge";

    /// <summary>Where the gateway's subnet is looked for.</summary>
    public IReadOnlyList<SubnetPool> AddressPools { get; init; } = SubnetPool.Defaults;

    /// <summary>The host's interface on a swarm's ingress network, where it has one.</summary>
    public string IngressInterface { get; init; } = "swarm_ingress";

    /// <summary>The process that answers containers' DNS questions; null = a thread of this one, so that answers end with it.</summary>
    public ResolverOptions? Resolver { get; init; }

    /// <summary>Gets what cannot be applied on this host.</summary>
    public NodeProblems Problems { get; init; } = new();

    /// <summary>The file that keeps the published ports across restarts of this program; null to keep none.</summary>
    public string? PortClaimsPath { get; init; }

    /// <summary>
    /// Whether the host is meant to route between its own cards. If not, and unless it forwarded before, forwarding serves only
    /// containers, and the bridges and tunnels that appear later.
    /// </summary>
    public bool Routes { get; init; }

    /// <summary>Whether published ports pass by the host's input rules, as with Docker.</summary>
    public bool PortsBypassFirewall { get; init; }

    /// <summary>The file that stores what an upgrade or a migration has kept open, across reboots; null for none.</summary>
    public string? KeptOpenPath { get; init; }

    /// <summary>Whether a daemon has run on this host before. Without that file, this start is then an upgrade.</summary>
    public bool HasRunBefore { get; init; }

    /// <summary>The start of the names of the files that say who has turned forwarding on, until the next boot; null for none.</summary>
    public string? ForwardingRecordPath { get; init; }

    /// <summary>Lists the owners of published ports that exist on the host. Without it, stored ports are not restored.</summary>
    public Func<IEnumerable<string>> PortOwners { get; init; } = static () => [];

    /// <summary>MTU in bytes; null = that of the link with the host's default route, or 1500 without one.</summary>
    public int? Mtu { get; init; }

    /// <summary>The gateway's subnet; null for a free one. A gateway that has containers keeps the subnet that it has.</summary>
    public IPv4Prefix? GatewaySubnet { get; init; }

    /// <summary>The IPv6 subnet of the default bridge; null for IPv4 only.</summary>
    public IPNetwork? GatewayIPv6Subnet { get; init; }

    /// <summary>Where containers get addresses for egress over IPv6; null for no such egress.</summary>
    public IPNetwork? EgressIPv6Subnet { get; init; }

    /// <summary>The host address of the default bridge's published ports that name none; null for all addresses.</summary>
    public IPAddress? BridgeHostAddress { get; init; }

    /// <summary>Name servers, search domains and resolver options of containers that do not set their own; null for the host's.</summary>
    public ContainerSpec.Types.DNSConfig? Dns { get; init; }
}
