using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Names;
using SwarmNet.Engine.Ports;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;
using SwarmNet.WireGuard;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// Where the containers of a host meet the world: the gateway that is their way out, their resolver, and the ports that are published on the host. There is one of it, for tasks and for
/// containers that people run. Nothing is made before somebody needs it. Thread-safe.
/// </summary>
public sealed partial class HostEdge : IAsyncDisposable
{
    /// <summary>Among the names of changed tables: addresses, routes or routing rules were removed from the host.</summary>
    internal const string HostRouting = "host routing";

    // RFC 8200 §5.
    private const int MinimumIPv6Mtu = 1280;

    // user_namespaces(7): only the initial namespace maps all ids.
    internal static readonly bool IsInUserNamespace =
        File.Exists("/proc/self/uid_map") && !File.ReadAllText("/proc/self/uid_map").Contains("4294967295", StringComparison.Ordinal);

    private readonly HostEdgeOptions _options;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private readonly RefreshLoop _firewalld;
    private readonly HostFirewall _firewall;
    private readonly List<HostForwarding> _forwarding;
    private HostGateway? _gateway;
    private volatile string[] _namedBridges = [];
    private int _gatewayMtu;
    private HostWatch? _watch;
    private RouteWatch? _routeWatch;

    /// <summary>Prepares it, and takes up a resolver process that runs; the host is not touched.</summary>
    public HostEdge(HostEdgeOptions options, ILogger<HostEdge> logger)
    {
        HelperProcess.ExitIfUnhandled();
        (_options, _logger) = (options, logger);
        Resolver = new HostResolver(options.Resolver, logger) { Problems = options.Problems };

        // Nothing waits for what they answer.
        var firewalld = new Firewalld(options.Problems, logger);
        _firewalld = new RefreshLoop(
            (_, token) => firewalld.AdmitAsync(_namedBridges, token), TimeSpan.FromMilliseconds(10), logger);
        var kept = new KeptOpen(options.KeptOpenPath, options.HasRunBefore, options.Problems, logger);
        _forwarding = [new(options, NfFamily.Ip, kept.Links), new(options, NfFamily.Ip6, kept.Links)];
        _firewall = new HostFirewall(options, kept, logger) { HasRead = tables => _forwarding.ForEach(one => one.Follow(tables)) };
        PortKernel = new PortKernel(options, () => Gateway) { Published = _firewall.UsePorts };
        var store = options.PortClaimsPath is { } path ? new ClaimStore(path) : null;
        Ports = new HostPorts(PortKernel, store, options.PortOwners, options.Problems, TimeProvider.System, logger)
        {
            Publishing = Expect,
        };
    }

    /// <summary>Tables of the host's rules were changed, by whomever. Whoever listens looks after all of them; else what is here is put right.</summary>
    public event Func<IReadOnlySet<string>, CancellationToken, Task>? TablesChanged;

    /// <summary>The owner of the host's published ports.</summary>
    internal HostPorts Ports { get; }

    internal PortKernel PortKernel { get; }

    internal HostFirewall Firewall => _firewall;

    /// <inheritdoc cref="HostEdgeOptions.Problems"/>
    public Protocol.NodeProblems Problems => _options.Problems;

    internal HostResolver Resolver { get; }

    /// <inheritdoc cref="HostEdgeOptions.Dns"/>
    internal Protocol.ContainerSpec.Types.DNSConfig? Dns => _options.Dns;

    /// <inheritdoc cref="HostEdgeOptions.GatewayIPv6Subnet"/>
    internal System.Net.IPNetwork? IPv6Subnet => _options.GatewayIPv6Subnet;

    /// <inheritdoc cref="HostEdgeOptions.BridgeHostAddress"/>
    internal System.Net.IPAddress? BridgeHostAddress => _options.BridgeHostAddress;

    /// <summary>Subnets that the way out must not have: those of networks that only containers see.</summary>
    internal Func<IReadOnlyList<IPv4Prefix>> TakenSubnets { get; set; } = static () => [];

    /// <summary>The bridges that an earlier process may have made.</summary>
    internal Func<IReadOnlyList<HostBridge>> KnownBridges { get; set; } = static () => [];

    /// <summary>Whether a container that people run has a namespace.</summary>
    internal Func<bool> HasOwnContainers { get; set; } = static () => false;

    /// <summary>The subnet that the gateway has, or would get if it were made now; null when none is free. Changes nothing.</summary>
    internal IPv4Prefix? ExpectedSubnet()
    {
        if (Volatile.Read(ref _gateway) is { } gateway)
        {
            return gateway.Subnet;
        }

        using var links = Rtnetlink.Open();
        var addresses = links.FindLink(_options.GatewayBridge) is { } link ? links.GetAddresses(link.Index) : [];
        return addresses.Where(entry => entry.Address.AddressFamily == AddressFamily.InterNetwork).ToList() is [var own, ..]
            && (_options.GatewaySubnet is null || HasAttachedContainers())
            ? new IPv4Prefix(own.Address, own.PrefixLength)
            : _options.GatewaySubnet ?? SubnetPicker.Pick(_options.AddressPools, null, [.. TakenSubnets(), .. HostPeers.Read()]);
    }

    /// <summary>The driver options that the gateway has as the default bridge, or would get if it were made now.</summary>
    internal IReadOnlyDictionary<string, string> DescribeBridge() => BridgeOptions.OfDefaultBridge(
        _options.GatewayBridge, Volatile.Read(ref _gateway) is null ? _options.Mtu ?? UplinkMtu() : _gatewayMtu, BridgeHostAddress);

    /// <summary>The way out, made when it is first asked for.</summary>
    /// <exception cref="OverlayException">It cannot be made.</exception>
    public HostGateway Gateway
    {
        get
        {
            lock (_lock)
            {
                Watch();
                if (_gateway is null)
                {
                    _forwarding.ForEach(forwarding => forwarding.Repair());
                    _gatewayMtu = _options.Mtu ?? UplinkMtu();
                    var egress6 = _gatewayMtu >= MinimumIPv6Mtu && HasIPv6() ? _options.EgressIPv6Subnet : null;
                    var isIPv6Only = egress6 is not null && HasOnlyIPv6Route();
                    _gateway = HostGateway.Open(new HostGatewayOptions
                    {
                        Name = _options.GatewayBridge,
                        Subnet = _options.GatewaySubnet is not null && HasAttachedContainers() ? null : _options.GatewaySubnet,
                        IPv6Subnet = IPv6Subnet ?? egress6,
                        HasIPv6Egress = isIPv6Only,
                        Mtu = _gatewayMtu,
                        Pools = _options.AddressPools,
                        Taken = [.. TakenSubnets(), .. HostPeers.Read()],
                        Bridges = KnownBridges(),
                    });
                    AdmitBridges(_gateway);
                    _firewall.UseGateway(
                        _options with { GatewayIPv6Subnet = IPv6Subnet ?? (isIPv6Only || HadIPv6Rules() ? egress6 : null) });
                    _firewall.Enable();
                    if (_options.GatewaySubnet is { } wanted && wanted != _gateway.Subnet)
                    {
                        LogSubnetKept(_gateway.Subnet, wanted);
                    }
                }

                return _gateway;
            }
        }
    }

    /// <summary>For a container on a network with IPv6. Returns whether it can get egress over IPv6, which the host must have.</summary>
    internal bool PrepareIPv6Egress()
    {
        using var links = Rtnetlink.Open();
        var isPossible = _options.EgressIPv6Subnet is not null && links.GetAddresses().Any(entry =>
            entry is { Scope: 0, Address.AddressFamily: AddressFamily.InterNetworkV6 }
            && links.FindLink(entry.Link) is { } link && InputGate.Judges(link));
        if (isPossible && Gateway.IPv6Of(Gateway.Gateway) is not null)
        {
            _firewall.UseIPv6();
        }

        return isPossible;
    }

    /// <inheritdoc cref="HostBridges.Open"/>
    internal void OpenBridge(HostBridge bridge) => ChangeBridges(Gateway, bridges => bridges.Open(bridge));

    /// <inheritdoc cref="HostBridges.Delete"/>
    internal void DeleteBridge(HostBridge bridge) => ChangeBridges(Gateway, bridges => bridges.Delete(bridge));

    /// <summary>The WireGuard link has come or gone: the host's firewalls follow in the background.</summary>
    /// <param name="isNeeded">Keeps them open from now on, even without a container.</param>
    internal void RefreshFirewall(bool isNeeded)
    {
        if (isNeeded)
        {
            Watch();
            _firewall.Enable();
            _firewalld.Request(HostWatch.FirewalldTable);
        }

        _firewall.Refresh();
    }

    /// <summary>Listens for changes of the host's rules from now on, and again when that has ended.</summary>
    public void Watch()
    {
        HostWatch? ended = null;
        lock (_lock)
        {
            if (_watch is { HasEnded: false })
            {
                return;
            }

            ended = _watch;
            _watch = HostWatch.Start(null, ChangedAsync);
            _watch.Failed += LogFailed;
            _watch.FirewallChanged += _firewall.Refresh;
            _routeWatch ??= new RouteWatch(IsOurLink, RestoreRoutesAsync, _logger) { LinkChanged = _firewall.Refresh };
            _firewalld.Request(HostWatch.FirewalldTable);
            _firewall.Refresh();
        }

        if (ended is not null)
        {
            LogWatchAgain();

            // Not waited for: it waits for a repair that may want what the caller holds.
            _ = ended.DisposeAsync().AsTask();
        }
    }

    /// <summary>Has what is here compared with what it should be.</summary>
    /// <param name="repair">Put differences right.</param>
    /// <param name="concerns">Whether a table is to be looked at.</param>
    /// <param name="examine">Called for each part with its name and what compares it, which may throw.</param>
    public void Examine(bool repair, Func<string, bool> concerns, Action<string, Func<IReadOnlyList<Repair>>> examine)
    {
        lock (_lock)
        {
            // Before the tables that translate ports, so that no port comes back without it.
            if (Array.Exists([InputGate.TableName, HostGateway.TableName, RoutingMesh.TableName], table => concerns(table)))
            {
                examine("firewall", () => _firewall.Gate.Repair(inspectOnly: !repair));
            }

            // Before the gateway, because its repair turns forwarding on.
            if (_gateway is not null && (concerns(ForwardingGuard.TableName) || concerns(HostGateway.TableName)))
            {
                _forwarding.ForEach(forwarding => examine("forwarding", () => forwarding.Repair(inspectOnly: !repair)));
            }

            if (_gateway is { } gateway && concerns(HostGateway.TableName))
            {
                examine("gateway", () => gateway.Repair(inspectOnly: !repair));
                examine("gateway", () => repair && concerns(HostRouting) ? gateway.RepairRoutes() : []);
            }
        }

        PortKernel.Examine(repair, concerns, examine);
    }

    /// <summary>No task is left: removes from the host what people's containers do not use, also what an earlier process made and this one has not used.</summary>
    /// <param name="keepsBridges">Whether user-defined bridges without a container stay, and the gateway with them.</param>
    public void RemoveUnused(bool keepsBridges = true)
    {
        Ports.IfUnused(PortKernel.Delete);
        lock (_lock)
        {
            // The links alone do not tell: those of an ended task stay until the kernel gets round to its namespace, which a socket that still closes puts off for minutes.
            var bridges = Gateway.Bridges;
            if ((!HasOwnContainers() || Gateway.GetAttached().Count == 0)
                && !bridges.All.Any(one => keepsBridges || bridges.HasEndpoints(one)))
            {
                Gateway.Delete();
                _gateway = null;
                _firewall.Disable();
                if (!PortKernel.HasTables())
                {
                    _forwarding.ForEach(
                        forwarding => forwarding.Release(name => IsOurLink(name) || name == PeerMeshOptions.DefaultLinkName));
                }
            }
        }
    }

    /// <summary>Lets go of everything and removes nothing: what runs goes on.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_watch is { } watch)
        {
            await watch.DisposeAsync().ConfigureAwait(false);
        }

        if (_routeWatch is { } routeWatch)
        {
            await routeWatch.DisposeAsync().ConfigureAwait(false);
        }

        await _firewalld.DisposeAsync().ConfigureAwait(false);
        await _firewall.DisposeAsync().ConfigureAwait(false);
        Ports.Dispose();
        await PortKernel.DisposeAsync().ConfigureAwait(false);
        Resolver.Dispose();
        _gateway?.Dispose();
    }

    private static int UplinkMtu()
    {
        const int Ethernet = 1500;
        using var links = Rtnetlink.Open();
        var uplink = DefaultRoutes(links).FirstOrDefault();
        return uplink?.Link is { } index && links.GetLinks().FirstOrDefault(link => link.Index == index) is { Mtu: <= ushort.MaxValue and var mtu } ? mtu : Ethernet;
    }

    /// <summary>Those of IPv4 come first. An IPv6 route over the loopback link, whose index is 1, only rejects.</summary>
    private static IEnumerable<RouteEntry> DefaultRoutes(Rtnetlink links) => links.GetRoutes(0)
        .Where(route => route.Destination.PrefixLength == 0)
        .Where(route => route.Destination.BaseAddress.AddressFamily == AddressFamily.InterNetwork || route.Link != 1);

    private static bool HasOnlyIPv6Route()
    {
        using var links = Rtnetlink.Open();
        return DefaultRoutes(links).FirstOrDefault()?.Destination.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;
    }

    private static bool HasIPv6()
    {
        using var host = NetworkNamespace.OpenCurrent();
        return host.TryGetSysctl("net.ipv6.conf.all.disable_ipv6") == "0";
    }

    /// <summary>Whether an earlier process has given containers IPv6, whose forward rules must stay without a gap.</summary>
    private static bool HadIPv6Rules()
    {
        using var socket = NfTablesSocket.Open();
        return socket.FindTable(new NfTable(NfFamily.Ip6, HostGateway.TableName)) is not null;
    }

    private static bool HasAttachedContainers()
    {
        using var links = Rtnetlink.Open();
        return links.GetLinks().Any(HostGateway.IsPort);
    }

    private bool IsOurLink(string name) => name.StartsWith(HostGateway.PortPrefix, StringComparison.Ordinal)
        || name == _options.GatewayBridge || name == _options.IngressInterface || name == InputGate.LinkName
        || _namedBridges.Contains(name);

    private void Expect(IReadOnlyList<PortClaim> claims)
    {
        // The firewall is looked after only while there is a gateway.
        _ = claims.Count > 0 ? Gateway : null;
        _firewall.Expect(claims);
    }

    private void ChangeBridges(HostGateway gateway, Action<HostBridges> change)
    {
        var before = gateway.Bridges.All;
        change(gateway.Bridges);
        if (!gateway.Bridges.All.SequenceEqual(before))
        {
            AdmitBridges(gateway);

            // A host with a routing table for each card marks the replies from each subnet of containers.
            PortKernel.Examine(repair: true, table => table == RoutingMesh.RepliesTableName, (_, compare) => compare());
        }
    }

    /// <summary>The host's firewalls know all other links of containers by the start of their names.</summary>
    private void AdmitBridges(HostGateway gateway)
    {
        var bridges = gateway.Bridges.All;
        _namedBridges =
            [.. bridges.Select(bridge => bridge.Name).Where(name => !name.StartsWith(HostGateway.PortPrefix, StringComparison.Ordinal))];
        _firewall.UseBridges(_namedBridges, hasIPv6: bridges.Any(bridge => bridge.IPv6Subnet is not null));
        _firewalld.Request(HostWatch.FirewalldTable);
    }

    private Task RestoreRoutesAsync(CancellationToken cancellationToken) =>
        ChangedAsync(new HashSet<string> { HostRouting, HostGateway.TableName, RoutingMesh.TableName }, cancellationToken);

    private async Task ChangedAsync(IReadOnlySet<string> tables, CancellationToken cancellationToken)
    {
        if (tables.Contains(HostWatch.FirewalldTable))
        {
            _firewalld.Request(HostWatch.FirewalldTable);
        }

        if (TablesChanged is { } listener)
        {
            await listener(tables, cancellationToken).ConfigureAwait(false);
            return;
        }

        Examine(repair: true, tables.Contains, (part, compare) =>
        {
            foreach (var repair in compare())
            {
                LogRepaired(part, repair);
            }
        });
    }

    [LoggerMessage(3090, LogLevel.Warning,
        "The default bridge keeps {Subnet} while containers use it. For {Wanted}, stop them and restart")]
    private partial void LogSubnetKept(IPv4Prefix subnet, IPv4Prefix wanted);

    [LoggerMessage(3042, LogLevel.Warning, "Repaired in {Part}: {Repair}")]
    private partial void LogRepaired(string part, Repair repair);

    [LoggerMessage(3043, LogLevel.Error, "A comparison of the host's rules with what they should be failed")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(3034, LogLevel.Warning, "Changes of the host's rules were not heard of any more; they are again")]
    private partial void LogWatchAgain();
}
