using System.Net;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Gateway;

namespace SwarmNet.Agent.Network;

/// <summary>What a <see cref="NodeNetwork"/> works with.</summary>
public sealed record NodeNetworkOptions
{
    /// <summary>Folder of the bind mounts that keep the namespaces; created if missing.</summary>
    public required string NamespaceDirectory { get; init; }

    /// <summary>Folder for what a restarted daemon must know of them; empty after a restart of the host, as the namespaces are. Created if missing.</summary>
    public required string MemoryDirectory { get; init; }

    /// <summary>A file that exists while the node has a network policy. It should outlast a restart of the host, as the tasks do.</summary>
    public string PolicyMarkerPath { get => field ?? Path.Combine(MemoryDirectory, "has-policy"); init; }

    /// <summary>This node's end of the VXLAN tunnels: an address of this host.</summary>
    public required IPAddress TunnelAddress { get; init; }

    /// <summary>
    /// The address that other nodes send tunnel packets to, which differs behind 1:1 NAT. Default <see cref="TunnelAddress"/>.
    /// </summary>
    public IPAddress AdvertisedTunnelAddress { get => field ?? TunnelAddress; init; }

    /// <summary>The host's resolver configuration, of which tasks get search list, options and upstream servers. Default <c>/etc/resolv.conf</c>.</summary>
    public string ResolvConfPath { get; init; } = "/etc/resolv.conf";

    /// <summary>Time between two comparisons of the kernel with what it should have. Default 30 s.</summary>
    public TimeSpan ReconcilePeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Largest random deviation from <see cref="ReconcilePeriod"/>, as a part of it, so that nodes do not work in step. Default 0.1.</summary>
    public double ReconcileJitter { get; init; } = 0.1;

    /// <summary>MTU of the network between the nodes, bytes. Null (default) = that of the link that has <see cref="TunnelAddress"/>.</summary>
    public int? UnderlayMtu { get; init; }

    /// <summary>The networks of this host alone: those of the swarm with driver macvlan or ipvlan take their addresses and options from them. None by default.</summary>
    public Func<IEnumerable<LocalNetwork>> LocalNetworks { get; init; } = static () => [];

    /// <summary>Addresses that running containers have: on a network with driver macvlan or ipvlan no other gets them. None by default.</summary>
    public Func<IEnumerable<IPAddress>> ContainerAddresses { get; init; } = static () => [];

    /// <summary>By which means virtual addresses are balanced; null = the first of BPF, nf_tables and IPVS that works. Beside BPF, sandboxes that it cannot serve get one of the others.</summary>
    public BalancerKind? Balancer { get; init; }

    /// <summary>Whether unencrypted networks take the fast path where its self-test passes. Default true.</summary>
    public bool UsesFastPath { get; init; } = true;

    /// <summary>Whether new connections avoid the tasks of nodes that do not answer probes. Default true.</summary>
    public bool ProbesPaths { get; init; } = true;

    /// <summary>Whether metrics have the bytes of each published port, for which every packet pays.</summary>
    public bool CountsPortBytes { get; init; }

    /// <summary>Where a swarm-scoped bridge gets its subnet on this node.</summary>
    public IReadOnlyList<SubnetPool> AddressPools { get; init; } = SubnetPool.Defaults;
}
