using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Events;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>What runs containers on this host, in a swarm and without one.</summary>
internal abstract class HostEngine(HostEdge edge, ContainerNetworks networks) : IAsyncDisposable
{
    /// <summary>The way out of containers, and the host's published ports.</summary>
    public HostEdge Edge { get; } = edge;

    /// <summary>What this host cannot apply or read.</summary>
    public NodeProblems Problems => Edge.Problems;

    /// <summary>Runs the swarm's tasks.</summary>
    public abstract IOwnedContainers Containers { get; }

    /// <summary>Puts people's containers on networks, this host's and the swarm's.</summary>
    public ContainerNetworks ContainerNetworks { get; } = networks;

    /// <summary>Its version, as nodes report it.</summary>
    public abstract string Version { get; }

    /// <summary>What it has by name: log drivers, volume drivers, networks, CDI devices.</summary>
    public abstract IReadOnlyList<PluginDescription> Plugins { get; }

    /// <summary>Its networks of this host alone, as far as they serve the swarm's.</summary>
    public abstract IEnumerable<LocalNetwork> Networks { get; }

    /// <summary>Its images, for and from other nodes; null for an engine that cannot prove or verify them.</summary>
    public virtual ImageExchange? Images => null;

    /// <summary>Its local volumes; null for an engine that keeps them itself.</summary>
    public virtual Engine.Volumes.VolumeStore? Volumes => null;

    /// <summary>Null when a Docker Engine keeps the images.</summary>
    public virtual ImageStore? ImageStore => null;

    /// <summary>Opens the engine that the options name, and takes up the containers that run. Throws <see cref="FormatException"/> when it cannot be used.</summary>
    public static async Task<HostEngine> OpenAsync(CurrentOptions current, ILoggerFactory loggers, CancellationToken cancellationToken) =>
        current.AtStart.Engine == EngineKind.Docker ? await DockerHostEngine.OpenAsync(current.AtStart, loggers, cancellationToken) : OwnHostEngine.Open(current, loggers);

    /// <summary>To be called once: tells of what happens from now on, and starts what shall always run.</summary>
    public abstract Task ResumeAsync(EventLog events, CancellationToken cancellationToken);

    /// <summary>Adds to the API what it has.</summary>
    public abstract EngineApiOptions Serve(EngineApiOptions options);

    /// <summary>Lets go of everything; containers go on running.</summary>
    public virtual async ValueTask DisposeAsync()
    {
        await ContainerNetworks.Local.DisposeAsync();
        await Edge.DisposeAsync();
    }

    public static IReadOnlyList<SubnetPool> PoolsOf(DaemonOptions options) => options.AddressPools.Count > 0
        ? options.AddressPools : SubnetPool.Defaults;

    protected static HostEdge NewEdge(DaemonOptions options, ILoggerFactory loggers) =>
        new(
            new HostEdgeOptions
            {
                AddressPools = PoolsOf(options),
                Resolver = new() { Folder = Path.Combine(options.ExecRoot, "resolver"), CgroupParent = options.CgroupParent },
                PortClaimsPath = Path.Combine(options.ExecRoot, "ports.json"),
                PortOwners = () =>
                    [.. NodeNetwork.PortOwnersIn(options.NamespaceFolder), .. LocalNetworks.PortOwnersIn(NamespacesOf(options))],
                Routes = options.Routes,
                PortsBypassFirewall = options.PortsBypassFirewall,
                KeptOpenPath = Path.Combine(options.DataRoot, "kept-open.json"),
                HasRunBefore = EngineId.Exists(options.DataRoot),
                ForwardingRecordPath = Path.Combine(options.ExecRoot, "forwarding"),
                Mtu = options.Mtu,
                GatewaySubnet = options.BridgeSubnet,
                GatewayIPv6Subnet = options.BridgeHasIPv6 ? options.BridgeIPv6Subnet ?? UniqueLocalSubnet() : null,
                EgressIPv6Subnet = UniqueLocalSubnet(),
                BridgeHostAddress = options.BridgeHostAddress,
                Dns = options.Dns,
            },
            loggers.CreateLogger<HostEdge>());

    protected static string NamespacesOf(DaemonOptions options) => Path.Combine(options.ExecRoot, "containers");

    protected static ContainerNetworks NewNetworks(DaemonOptions options, string stateFolder, HostEdge edge, ILoggerFactory loggers) => new(new LocalNetworks(
        new LocalNetworksOptions
        {
            StateFolder = Path.Combine(options.DataRoot, stateFolder),
            NamespaceFolder = NamespacesOf(options),
            AddressPools = PoolsOf(options),
            DefaultOptions = options.NetworkDefaults,
            BridgeSubnet = options.BridgeSubnet,
        },
        edge,
        TimeProvider.System,
        loggers.CreateLogger<LocalNetworks>()));

    protected static IReadOnlyList<PluginDescription> Describe(IEnumerable<string> logs, IEnumerable<string> networks, IEnumerable<string> volumes) =>
    [
        .. new[] { ("Log", logs), ("Network", networks), ("Volume", volumes) }.SelectMany(
            kind => kind.Item2.Select(name => new PluginDescription { Type = kind.Item1, Name = name })),
    ];

    /// <summary>The same at every start (RFC 4193 §3.2).</summary>
    private static IPNetwork UniqueLocalSubnet() =>
        new(new IPAddress([0xFD, .. SHA256.HashData(Encoding.UTF8.GetBytes(Environment.MachineName))[..5], .. new byte[10]]), 64);
}
