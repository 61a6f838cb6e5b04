using System.Net;

namespace SwarmNet.Engine.Containers;

/// <summary>A container's network as it sees it.</summary>
/// <param name="NamespacePath">Path of the network namespace; empty for the host's.</param>
/// <param name="Addresses">Its own addresses, for /etc/hosts.</param>
/// <param name="ResolvConf">Contents of /etc/resolv.conf.</param>
public sealed record Sandbox(string NamespacePath, IReadOnlyList<IPAddress> Addresses, string ResolvConf)
{
    /// <summary>Where it reaches its host (Docker's <c>host-gateway</c>); null when it cannot.</summary>
    public IPAddress? HostAddress { get; init; }

    /// <summary>Name of the interface that is its way out, where that is no end of a network; else empty.</summary>
    public string GatewayInterface { get; init; } = "";

    /// <summary>The networks that it is on, to show.</summary>
    public IReadOnlyList<ContainerEndpoint> Endpoints { get; init; } = [];

    /// <summary>Its ports that are published on this host, to show.</summary>
    public IReadOnlyList<PortBinding> Ports { get; init; } = [];

    /// <summary>Further lines of <c>/etc/hosts</c> for its own addresses, in the form of a specification's.</summary>
    internal IReadOnlyList<string> OwnHosts { get; init; } = [];

    /// <summary>The contents of <c>/etc/hosts</c> for a container with this specification and host name.</summary>
    public string HostsFile(Protocol.ContainerSpec spec, string hostname) => ContainerEnvironment.Hosts(spec, hostname, this);
}

/// <summary>A container's end of a network.</summary>
/// <param name="Network">The network's name.</param>
/// <param name="NetworkId">The network's id.</param>
/// <param name="Addresses">In CIDR notation, IPv4 first.</param>
public sealed record ContainerEndpoint(string Network, string NetworkId, IReadOnlyList<string> Addresses)
{
    /// <summary>Name of its interface.</summary>
    public string Interface { get; init; } = "";

    /// <summary>Its Ethernet address; may be empty.</summary>
    public string MacAddress { get => field ?? ""; init; }

    /// <summary>The host's address there; empty where there is none.</summary>
    public string Gateway { get; init; } = "";

    /// <summary>The same for IPv6.</summary>
    public string IPv6Gateway { get => field ?? ""; init; }

    /// <summary>Further names that it has there.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>Null on a network of this host, and for a container with an owner.</summary>
    public EndpointLease? Lease { get; init; }

    /// <summary>Whether its network has this name or id.</summary>
    public bool IsOf(string network) => network == Network || network == NetworkId;

    /// <summary>What remains after the lease has ended.</summary>
    internal ContainerEndpoint Revoked() => this with { Addresses = [], MacAddress = "" };
}

/// <summary>A place on a network that is not this host's: whoever has given it makes the interface, and says which names are there.</summary>
/// <param name="Id">What the giver knows it by.</param>
/// <param name="IsInternal">The network leads nowhere else.</param>
/// <param name="IsLan">The network has a way out of its own, and needs none through the host.</param>
public sealed record EndpointLease(string Id, bool IsInternal, bool IsLan);
