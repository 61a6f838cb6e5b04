using System.Net;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Names;
using SwarmNet.Engine.Ports;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// The networks of one host, and the namespaces of the containers on them: <c>bridge</c>, where they meet by address and reach the world; <c>host</c>; <c>none</c>; and those
/// that people make, each with names of its own. One operation at a time.
/// </summary>
public sealed partial class LocalNetworks : ILocalNetworks, IContainerNetworks, IAsyncDisposable
{
    private static readonly TimeSpan s_reviewPeriod = TimeSpan.FromMinutes(1);

    private readonly LocalNetworksOptions _options;
    private readonly HostEdge _edge;
    private readonly TimeProvider _time;
    private readonly LocalNetworkStore _store;
    private readonly LocalBridges _bridges;
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly Dictionary<string, LocalSegment> _segments = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LocalSandbox> _sandboxes = new(StringComparer.Ordinal);
    private ITimer? _reviews;
    private bool _isDisposed;

    /// <summary>Reads the networks that people made. Of the host nothing is touched before it is needed.</summary>
    public LocalNetworks(LocalNetworksOptions options, HostEdge edge, TimeProvider time, ILogger<LocalNetworks> logger)
    {
        (_options, _edge, _time, _store) = (options, edge, time, new LocalNetworkStore(options, edge.IPv6Subnet, time, logger));
        _bridges = new LocalBridges(edge, options.NamespaceFolder);
        edge.TakenSubnets = _store.Subnets;
        edge.KnownBridges = () => [.. _store.List().Select(BridgeOptions.BridgeOf).OfType<HostBridge>()];
        edge.HasOwnContainers = () => Directory.EnumerateFiles(options.NamespaceFolder).Any();
        Directory.CreateDirectory(options.NamespaceFolder);

        // Whoever can open a namespace or its folder can lock it, and so hold up the daemon.
        File.SetUnixFileMode(options.NamespaceFolder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>A running container has lost its interface on a network of the swarm: the ids of the container and of the lease.</summary>
    public event Action<string, string>? LeaseRevoked;

    private ILocalNetworks Local => this;

    /// <summary>For <see cref="HostEdgeOptions.PortOwners"/>: the containers whose namespaces are in a folder.</summary>
    public static IEnumerable<string> PortOwnersIn(string namespaceFolder) => !StoredPath.IsFolder(namespaceFolder) ? []
        : Directory.GetFiles(Path.GetFullPath(namespaceFolder))
            .Where(path => !Path.GetFileName(path).StartsWith("net-", StringComparison.Ordinal));

    /// <inheritdoc />
    public IReadOnlyList<LocalNetwork> List() =>
    [
        .. _store.List().Select(network => network.Name == "bridge" && _edge.ExpectedSubnet() is { } subnet
            ? network with { Subnet = $"{subnet}", Gateway = $"{subnet.First}", Options = _edge.DescribeBridge() } : network),
    ];

    /// <inheritdoc />
    public IReadOnlyDictionary<string, string>? DefaultOptionsOf(string driver) => _options.DefaultOptions.GetValueOrDefault(driver);

    /// <inheritdoc />
    public IReadOnlyList<Protocol.NodeProblem> Conflicts() =>
        [.. _bridges.Problems, .. _edge.Problems.Current.Where(problem => problem.Kind == Protocol.NodeProblem.Types.Area.Firewall)];

    /// <inheritdoc />
    public IEnumerable<string> WarningsOf(ContainerRecord container) =>
        _edge.Firewall.Gate.Foresee(ContainerPorts.Exposed(container))
            .Select(problem => $"{problem.Subject}: {problem.Text}; {problem.Remedy}");

    /// <inheritdoc />
    public Task<LocalNetwork> CreateAsync(LocalNetwork network, CancellationToken cancellationToken) =>
        Task.Run(() => UnderGateAsync(() => Create(network), cancellationToken), cancellationToken);

    /// <inheritdoc />
    public async Task RemoveAsync(string id, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken);
        try
        {
            var network = Local.Find(id) ?? throw new ContainerException($"network {id} not found", ContainerError.NotFound);
            if (_segments.ContainsKey(network.Id))
            {
                throw new ContainerException($"error while removing network: network {network.Name} id {network.Id} has active endpoints", ContainerError.Conflict);
            }

            if (network.IsConfigOnly && _store.List().Any(other => other.ConfigFrom == network.Name))
            {
                throw new ContainerException($"configuration network \"{network.Name}\" is in use", ContainerError.Conflict);
            }

            _bridges.Remove(network);
            _store.Remove(network.Id);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <inheritdoc />
    public Task<Sandbox> JoinAsync(ContainerRecord container, CancellationToken cancellationToken) => ArrangeAsync(container, [], cancellationToken);

    /// <inheritdoc />
    public Task<Sandbox> ChangeAsync(ContainerRecord container, CancellationToken cancellationToken) => ArrangeAsync(container, [], cancellationToken);

    /// <inheritdoc />
    public async Task LeaveAsync(string containerId, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken);
        try
        {
            _edge.Problems.Set(ProblemSource(containerId));
            if (_sandboxes.Remove(containerId, out var sandbox))
            {
                Demolish(sandbox);
            }
            else if (StoredPath.IsFile(PathOf(containerId)))
            {
                // Of an earlier start, whose container has ended since.
                _edge.Ports.Release(PathOf(containerId));
                _edge.Resolver.Close(PathOf(containerId));
                EndpointNamespace.Delete(PathOf(containerId));
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Call it once all containers are adopted. It frees the ports of any other, such as one whose record is lost.</summary>
    public Task ReleaseUnadoptedPortsAsync() => UnderGateAsync(() =>
    {
        PortOwnersIn(_options.NamespaceFolder).Except(_sandboxes.Keys.Select(PathOf)).ToList().ForEach(_edge.Ports.Release);
        return true;
    });

    /// <summary>
    /// Makes the bridges of networks that have no container yet, and compares all with the host's routes from now on. Call it once all
    /// containers are adopted.
    /// </summary>
    public async Task KeepBridgesAsync()
    {
        await ReviewBridgesAsync();
        _reviews ??= _time.CreateTimer(state => _ = ReviewBridgesAsync(), null, s_reviewPeriod, s_reviewPeriod);
    }

    /// <summary>Lets go of everything and removes nothing: what runs goes on.</summary>
    public async ValueTask DisposeAsync()
    {
        _reviews?.Dispose();
        await UnderGateAsync(() => _isDisposed = true);
        foreach (var sandbox in _sandboxes.Values)
        {
            sandbox.Dispose();
        }

        foreach (var segment in _segments.Values)
        {
            segment.Dispose();
        }
    }

    /// <summary>Makes a container's sandbox, takes it up, or changes it.</summary>
    /// <param name="container">The container.</param>
    /// <param name="leased">Its ends of those of its networks that are not this host's; their interfaces are made by who has given them (<see cref="LendAsync"/>).</param>
    /// <param name="cancellationToken">Gives up before anything is done.</param>
    internal Task<Sandbox> ArrangeAsync(ContainerRecord container, IReadOnlyList<ContainerEndpoint> leased, CancellationToken cancellationToken) =>
        UnderGateAsync(() => Join(container, leased), cancellationToken);

    /// <summary>The leases that a container has, also from an earlier process.</summary>
    internal Task<IReadOnlyList<ContainerEndpoint>> LeasedAsync(ContainerRecord container) => UnderGateAsync(
        () => _sandboxes.GetValueOrDefault(container.Id)?.Leased ?? (StoredPath.IsFile(PathOf(container.Id)) ? [.. container.Endpoints.Where(end => end.Lease is not null)] : []));

    /// <summary>Null when the container has no sandbox, or no such lease.</summary>
    internal Task<LentSandbox?> LendAsync(string containerId, string leaseId) => UnderGateAsync(() => Find(containerId, leaseId) is not var (sandbox, end) ? null : new LentSandbox(
        sandbox.Container, PathOf(containerId), end.Interface, end.Aliases, [.. sandbox.Leased.Select(e => e.NetworkId)], sandbox.Resolver.ShowSwarm, inspectOnly => Repair(sandbox, inspectOnly)));

    /// <summary>Removes the interface of a lease that has ended; false when the container has no such lease.</summary>
    internal Task<bool> RevokeAsync(string containerId, string leaseId) => UnderGateAsync(() =>
    {
        var found = Find(containerId, leaseId);
        if (found is var (sandbox, end))
        {
            sandbox.Revoke(end);
            LeaseRevoked?.Invoke(containerId, leaseId);
        }

        return found is not null;
    });

    /// <summary>Bridges and overlays are always preferred to a LAN, whatever a priority says.</summary>
    private static void CheckGatewayPriority(ContainerRecord container, List<LocalNetwork> networks, IEnumerable<ContainerEndpoint> leased)
    {
        var gateways = networks.Where(n => !n.IsInternal).Select(n => (n.Name, n.Id, n.IsLan))
            .Concat(leased.Where(end => !end.Lease!.IsInternal).Select(end => (Name: end.Network, Id: end.NetworkId, end.Lease!.IsLan)))
            .Select(n => (n.Name, n.IsLan, container.Config.Host.RequestOf(n.Name, n.Id).GatewayPriority))
            .OrderByDescending(n => n.GatewayPriority).ToList();
        if (gateways is [{ IsLan: true } first, var second, ..] && first.GatewayPriority > second.GatewayPriority)
        {
            throw new ContainerException(
                $"a gateway priority cannot prefer the macvlan or ipvlan network {first.Name}: make the other networks internal instead");
        }
    }

    /// <summary>Whoever gives leases knows nothing of this host's subnets, and only one of two equal routes would count.</summary>
    private static void RefuseOverlap(List<ContainerEndpoint> ends)
    {
        var subnets = ends.Where(end => end.Addresses.Count > 0).Select(end => (End: end, Subnet: IPNetwork.Parse(end.Addresses[0]))).ToList();
        foreach (var (end, subnet) in subnets.Where(s => s.End.Lease is { IsLan: false }))
        {
            if (subnets.Find(s => s.End != end && (s.Subnet.Contains(subnet.BaseAddress) || subnet.Contains(s.Subnet.BaseAddress))) is { End: { } other } found)
            {
                throw new ContainerException($"a container cannot be on both {end.Network} ({subnet}) and {other.Network} ({found.Subnet}): give one of them another subnet", ContainerError.Conflict);
            }
        }
    }

    private static bool OwnsRoutes(ContainerRecord container) =>
        container.Config.Host.Privileged || Protocol.NetworkSharing.MayChangeNetwork(container.Config.Spec);

    private static string ProblemSource(string containerId) => $"container-network/{containerId}";

    private static ContainerException Explained(Exception e) => new($"failed to set up container networking: {e.Message}", ContainerError.NotStarted, e);

    private async Task<T> UnderGateAsync<T>(Func<T> operation, CancellationToken cancellationToken = default)
    {
        await _gate.WaitAsync(cancellationToken);
        try
        {
            return operation();
        }
        catch (Exception e) when (e is OverlayException or LinuxException or NetlinkException or IOException)
        {
            throw Explained(e);
        }
        finally
        {
            _gate.Release();
        }
    }

    private LocalNetwork Create(LocalNetwork wanted)
    {
        var network = _store.Create(wanted, _edge.ExpectedSubnet(), LocalBridges.Check);
        try
        {
            _bridges.Create(network);
            return network;
        }
        catch
        {
            _store.Remove(network.Id);
            throw;
        }
    }

    private Task<bool> ReviewBridgesAsync() => UnderGateAsync(() =>
    {
        foreach (var network in _isDisposed ? [] : _store.List())
        {
            _bridges.Review(network, _segments.GetValueOrDefault(network.Id));
        }

        return true;
    });

    private (LocalSandbox Sandbox, ContainerEndpoint End)? Find(string containerId, string leaseId) =>
        _sandboxes.TryGetValue(containerId, out var sandbox) && sandbox.Leased.FirstOrDefault(end => end.Lease!.Id == leaseId) is { } found ? (sandbox, found) : null;

    private List<Repair> Repair(LocalSandbox sandbox, bool inspectOnly)
    {
        _gate.Wait();
        try
        {
            var hasGateway = _sandboxes.GetValueOrDefault(sandbox.ContainerId) == sandbox && sandbox is { GatewayAddress: not null, IsOpen: false };
            var end = new GatewayEnd(sandbox.Interfaces.GetValueOrDefault("", "")) { OwnsRoutes = OwnsRoutes(sandbox.Container) };
            var repairs = hasGateway ? _edge.Gateway.RepairAttached(sandbox.Namespace, end, sandbox.GatewayAddress!, inspectOnly) : [];
            return [.. repairs, .. sandbox.Resolver.Repair(inspectOnly), .. sandbox.Delivery?.Repair(inspectOnly) ?? []];
        }
        finally
        {
            _gate.Release();
        }
    }

    private Sandbox Join(ContainerRecord container, IReadOnlyList<ContainerEndpoint> leased)
    {
        if (container.Config.Host.NetworkMode == "host")
        {
            return new Sandbox("", [], ResolverOf(container).ToText())
            {
                HostAddress = IPAddress.Loopback,
                Endpoints = [new ContainerEndpoint("host", Local.Find("host")!.Id, [])],
            };
        }

        var present = _sandboxes.GetValueOrDefault(container.Id);
        var sandbox = _sandboxes[container.Id] = present ?? new LocalSandbox(container, OpenNamespace(container.Id), _edge.Resolver);
        try
        {
            if (present is null && leased.Count > 0)
            {
                sandbox.Resolver.AwaitSwarm(_time);
            }

            Arrange(sandbox, container, leased);
            _edge.Problems.Set(ProblemSource(container.Id));
            return sandbox.Result;
        }
        catch (Exception e) when (present is null)
        {
            _edge.Problems.Set(ProblemSource(container.Id), !container.IsRunning ? [] :
            [
                new Protocol.NodeProblem
                {
                    Subject = $"container {container.Name}",
                    Text = $"it runs, but could not be connected to its networks again after a restart of the daemon: {e.Message}",
                    Remedy = "fix the cause, and restart the container",
                },
            ]);
            _sandboxes.Remove(container.Id);
            Demolish(sandbox);
            throw;
        }
    }

    private string PathOf(string containerId) => Path.Combine(_options.NamespaceFolder, containerId);

    private NetworkNamespace OpenNamespace(string containerId)
    {
        if (StoredPath.IsFile(PathOf(containerId)))
        {
            try
            {
                return NetworkNamespace.Open(PathOf(containerId));
            }
            catch (LinuxException)
            {
                // A power cut takes the mount away and leaves its file.
                File.Delete(PathOf(containerId));
            }
        }

        return NetworkNamespace.Create(PathOf(containerId));
    }

    private ResolvConf ResolverOf(ContainerRecord container) =>
        ContainerResolver.ReadHost(_options.ResolvConfPath).With(container.Config.Spec.DnsConfig.Or(_edge.Dns));

    /// <summary>This host's networks that a container is to be on: that of its mode, and others that it names.</summary>
    private List<LocalNetwork> NetworksOf(HostOptions host, IReadOnlyList<ContainerEndpoint> leased) => [.. host.NetworkKeys().Where(key => !leased.Any(end => end.IsOf(key)))
        .Select(name => Local.Find(name) ?? throw new ContainerException($"network {name} not found", ContainerError.NotFound)).DistinctBy(n => n.Id)
        .Select(network => !network.IsConfigOnly ? network : throw new ContainerException("cannot create endpoint on configuration-only network", ContainerError.Conflict))];

    /// <summary>Brings a container's network in line with its configuration: from nothing, after a restart of this program, and after a change.</summary>
    private void Arrange(LocalSandbox sandbox, ContainerRecord container, IReadOnlyList<ContainerEndpoint> leased)
    {
        var networks = NetworksOf(container.Config.Host, leased);
        CheckGatewayPriority(container, networks, leased);
        var isAdopted = container.IsRunning && sandbox.Result is null;
        sandbox.Container = container;
        foreach (var (id, segment) in _segments.Where(s => !networks.Exists(n => n.Id == s.Key)).ToList())
        {
            Leave(sandbox, id, segment);
        }

        var (bridge, wasOnBridge) = (networks.Find(n => n.IsPredefined), sandbox is { GatewayAddress: not null, IsOpen: true });
        var keepsEgress = bridge is null
            && (sandbox is { GatewayAddress: not null, IsOpen: false } || (isAdopted && HostGateway.IsAttached(sandbox.Namespace)));
        foreach (var network in networks)
        {
            if (network.IsPredefined)
            {
                ArrangeGateway(sandbox, container, network, isNeeded: true);
            }
            else
            {
                JoinSegment(sandbox, container, network);
            }
        }

        // An interface for egress comes after all networks. It is needed where no bridge leads out, and stays until the container stops.
        sandbox.SetLeased([.. leased.OrderByDescending(end => end.IsOf(container.Config.Host.NetworkMode))]);
        var hasEgress = networks.Exists(CanPublish) || leased.Any(end => end.Lease is { IsInternal: false, IsLan: false });
        ArrangeGateway(sandbox, container, bridge, bridge is not null || (hasEgress && (keepsEgress || !networks.Exists(LeadsOut))));
        List<ContainerEndpoint> endpoints =
        [
            .. networks.Select(network => EndpointOf(sandbox, container, network)).Concat(sandbox.Leased)
                .OrderByDescending(end => end.IsOf(container.Config.Host.NetworkMode)),
        ];
        RefuseOverlap(endpoints);
        var exits = SandboxExits.Rank(
            sandbox.HasEgressLink ? [] : endpoints.IntersectBy(networks.Where(LeadsOut).Select(n => n.Id), end => end.NetworkId),
            container.Config.Host);
        if (isAdopted)
        {
            sandbox.Exits.Adopt(exits, OwnsRoutes(container));
        }
        else
        {
            sandbox.Exits.Follow(exits, wasOnBridge ? null : exits.Find(end => end.NetworkId == bridge?.Id));
        }

        var ports = Publish(sandbox, container, networks);
        sandbox.DeliverPorts(endpoints, ports, _edge, _time);
        var resolvConf = OpenResolver(sandbox, networks, leased);
        sandbox.Result = new Sandbox(PathOf(container.Id), [.. endpoints.SelectMany(e => e.Addresses).Select(AddressOf)], resolvConf)
        {
            HostAddress = hasEgress ? _edge.Gateway.Gateway
                : networks.Find(n => _segments.GetValueOrDefault(n.Id) is LocalBridge) is { } inner ? IPAddress.Parse(inner.Gateway) : null,
            GatewayInterface = sandbox.HasEgressLink ? sandbox.Interfaces[""] : "",
            Endpoints = container.Config.Host.IsOnNone ? [new ContainerEndpoint("none", Local.Find("none")!.Id, [])] : endpoints,
            Ports = ports,
        };
    }

    private static IPAddress AddressOf(string cidr) => IPAddress.Parse(cidr.Split('/')[0]);

    private static bool CanPublish(LocalNetwork? network) => network is { IsInternal: false, IsLan: false };

    /// <summary>Whether the host is the gateway of one of a container's networks, and forwards for it.</summary>
    private bool LeadsOut(LocalNetwork network) => network.IsPredefined || (!network.IsInternal && _segments[network.Id] is LocalBridge);

    private void JoinSegment(LocalSandbox sandbox, ContainerRecord container, LocalNetwork network)
    {
        var segment = SegmentOf(network);
        var (request, before) = (RequestOf(container, network), container.Endpoints.FirstOrDefault(e => e.NetworkId == network.Id));
        List<string> names = [container.Name, .. request.Aliases, container.Id[..12], container.Hostname];
        names = [.. names.Distinct()];
        if (segment.Members.TryGetValue(sandbox.ContainerId, out var member))
        {
            segment.Members[sandbox.ContainerId] = member with { Names = names };
            return;
        }

        var name = sandbox.NameInterface(network.Id, container.IsRunning ? before?.Interface : null);
        segment.Join(sandbox.ContainerId, sandbox.Namespace, name, names, request, before is { Addresses: [var had, ..] } ? had : "");
    }

    /// <summary>Returns the text of its resolv.conf.</summary>
    private string OpenResolver(LocalSandbox sandbox, List<LocalNetwork> networks, IReadOnlyList<ContainerEndpoint> leased)
    {
        if (networks.Count + leased.Count == 0 && !sandbox.Resolver.IsOpen)
        {
            return "";
        }

        // The host's name servers are asked from the host: they may be on its loopback interface, where no container comes.
        var (container, conf) = (sandbox.Container, ResolverOf(sandbox.Container));
        var isInternal = networks.TrueForAll(n => n.IsInternal) && leased.All(end => end.Lease!.IsInternal);
        sandbox.Resolver.Open(
            ViewsOf(sandbox, networks), isInternal ? null : _options.ResolvConfPath, container.Config.Spec.DnsConfig.Or(_edge.Dns));
        return networks is [{ IsPredefined: true } bridge] && leased.Count == 0
            ? conf.ForDefaultBridge(
                RequestOf(container, bridge).Links.Count > 0, () => ContainerResolver.ReadHost(ContainerResolver.ResolvedPath))
            : conf.ForNamespace(ContainerResolver.Address);
    }

    /// <summary>The interface to the host: an end of the default bridge, or only the way out of other networks.</summary>
    private void ArrangeGateway(LocalSandbox sandbox, ContainerRecord container, LocalNetwork? bridge, bool isNeeded)
    {
        if (sandbox.GatewayAddress is { } address && (!isNeeded || sandbox.IsOpen != bridge is not null))
        {
            sandbox.EndDelivery();
            _edge.Gateway.Detach(address);
            (sandbox.GatewayAddress, sandbox.GatewayAddress6) = (null, null);
            sandbox.Interfaces.Remove("");
        }

        if (!isNeeded || sandbox.GatewayAddress is not null)
        {
            return;
        }

        var gateway = _edge.Gateway;
        var earlier = container.Endpoints.FirstOrDefault(e => e.NetworkId == bridge?.Id);
        var name =
            sandbox.NameInterface("", !container.IsRunning ? null : bridge is null ? container.GatewayInterface : earlier?.Interface);
        sandbox.IsOpen = bridge is not null;
        var mac = bridge is not null && MacAddress.TryParse(RequestOf(container, bridge).MacAddress, out var wanted) ? wanted : (MacAddress?)null;

        // A container that is adopted has IPv6 only if it got it from the same subnet.
        var hasIPv6 = bridge is { IPv6Subnet.Length: > 0 } && ContainerEnvironment.AllowsIPv6(container.Config.Spec)
            && (!container.IsRunning || earlier is null
                || (earlier.Addresses is [_, var had] && IPNetwork.Parse(had) == _edge.IPv6Subnet));
        sandbox.GatewayAddress = gateway.Attach(sandbox.Namespace, new GatewayEnd(name)
        {
            IsOpen = sandbox.IsOpen,
            Mac = mac,
            HasIPv6 = hasIPv6 ? true : null,
            WantsIPv6Egress = sandbox.Leased.Any(end => end.Addresses.Any(address => address.Contains(':', StringComparison.Ordinal)))
                && _edge.PrepareIPv6Egress(),
            OwnsRoutes = container.IsRunning,
        });
        sandbox.GatewayAddress6 = hasIPv6 ? gateway.IPv6Of(sandbox.GatewayAddress) : null;
    }

    private static EndpointRequest RequestOf(ContainerRecord container, LocalNetwork network) => container.Config.Host.RequestOf(network.Name, network.Id);

    private ContainerEndpoint EndpointOf(LocalSandbox sandbox, ContainerRecord container, LocalNetwork network)
    {
        var mac = RequestOf(container, network).MacAddress;
        if (network.IsPredefined)
        {
            var gateway = _edge.Gateway;
            string[] ipv6 = sandbox.GatewayAddress6 is { } address ? [$"{address}/{_edge.IPv6Subnet?.PrefixLength}"] : [];
            return new ContainerEndpoint(network.Name, network.Id, [$"{sandbox.GatewayAddress}/{gateway.Subnet.Length}", .. ipv6])
            {
                Gateway = $"{gateway.Gateway}",
                IPv6Gateway = ipv6.Length > 0 ? network.IPv6Gateway : "",
                MacAddress = mac.Length > 0 ? mac : $"{OverlayNetwork.MacOf(sandbox.GatewayAddress!)}",
                Interface = sandbox.Interfaces[""],
            };
        }

        var segment = _segments[network.Id];
        var member = segment.Members[sandbox.ContainerId];
        var second = member.Address6 is null ? [] : new[] { $"{member.Address6}/{network.IPv6Subnet.Split('/')[1]}" };
        return new ContainerEndpoint(network.Name, network.Id, [$"{member.Address}/{segment.Subnet.Length}", .. second])
        {
            // Clients reach the host at this address. On a bridge where the host has none, that is the one of its gateway.
            Gateway = network.IsInternal ? "" : segment is NamespaceBridge ? $"{_edge.Gateway.Gateway}" : network.Gateway,
            IPv6Gateway = !network.IsInternal && segment is LocalBridge ? segment.Network.IPv6Gateway : "",
            MacAddress = $"{member.Mac}",
            Interface = sandbox.Interfaces[network.Id],
            Aliases = RequestOf(container, network).Aliases,
        };
    }

    private void Leave(LocalSandbox sandbox, string id, LocalSegment segment)
    {
        segment.Leave(sandbox.ContainerId);
        sandbox.Interfaces.Remove(id);

        // Also one that its first container could not join.
        if (segment.Members.Count == 0)
        {
            segment.Delete();
            _segments.Remove(id);
        }
    }

    private List<PortBinding> Publish(LocalSandbox sandbox, ContainerRecord container, List<LocalNetwork> networks)
    {
        var wanted = container.Config.Host.Ports;
        var exit = sandbox.Exits.First;
        if (wanted.Count == 0 || (exit is null ? sandbox.GatewayAddress : AddressOf(exit.Addresses[0])) is not { } backend)
        {
            // On the host's LAN all of its ports answer at its own address. As in Docker, one without a way out has them with the next.
            _edge.Ports.Release(PathOf(container.Id));
            return [];
        }

        var (before, endpoints) = (sandbox.Result?.Ports ?? container.Ports, sandbox.Result?.Endpoints ?? container.Endpoints);
        var wasOnBridge = endpoints.Select(end => Local.Find(end.NetworkId)).FirstOrDefault(CanPublish) is { IsPredefined: true };
        var defaultIp = networks.Find(CanPublish) switch
        {
            null => "",
            { IsPredefined: true } => ContainerPorts.DefaultIpOnBridge(wanted, wasOnBridge ? before : [], _edge.BridgeHostAddress),
            var network => network.Options.GetValueOrDefault(BridgeOptions.HostBinding, ""),
        };
        (_segments.GetValueOrDefault(exit?.NetworkId ?? "") as LocalBridge)?.AllowHairpin(container.Id);
        return ContainerPorts.Claim(_edge.Ports, PathOf(container.Id), container, backend, defaultIp, before);
    }

    private LocalSegment SegmentOf(LocalNetwork network)
    {
        if (!_segments.TryGetValue(network.Id, out var segment))
        {
            _segments[network.Id] = segment = network.IsLan ? new LocalLan(network) : _bridges.Open(network);
        }

        return segment;
    }

    private void Demolish(LocalSandbox sandbox)
    {
        _edge.Ports.Release(PathOf(sandbox.ContainerId));
        sandbox.Delivery?.Dispose();
        if (sandbox.GatewayAddress is { } address)
        {
            _edge.Gateway.Detach(address);
        }

        // Before the namespace goes, which takes its interfaces along at some later time.
        foreach (var (id, segment) in _segments.ToList())
        {
            Leave(sandbox, id, segment);
        }

        sandbox.SetLeased([]);
        sandbox.Dispose();
        _edge.Resolver.Close(PathOf(sandbox.ContainerId));
        NetworkNamespace.Delete(PathOf(sandbox.ContainerId));
    }

    /// <summary>On the default bridge a linked container is also known by its own name and its host name.</summary>
    private static IEnumerable<ContainerLink> LinksOf(ContainerRecord container, LocalNetwork network) =>
        RequestOf(container, network).Links is var links && network.IsPredefined
            ? links.UnionBy(
                from link in links
                from name in new[] { link.Container, link.Hostname }
                where NameEntry.Labels(name).Length > 0
                select link with { Alias = name },
                link => link.Alias)
            : links;

    /// <summary>Its networks, then its links. On the default bridge only links see names.</summary>
    private List<NetworkView> ViewsOf(LocalSandbox sandbox, List<LocalNetwork> networks) =>
    [
        .. networks.Select(network => !network.IsPredefined ? _segments[network.Id].ViewOf(sandbox.ContainerId)
            : new()
            {
                Id = network.Id,
                IsHidden = true,
                Member = NameEntry.Of([sandbox.Container.Name, sandbox.ContainerId[..12]], [sandbox.GatewayAddress, sandbox.GatewayAddress6]),
            }),
        .. networks.SelectMany(network => LinksOf(sandbox.Container, network), (network, link) => new NetworkView
        {
            Id = network.Id,
            Name = network.Name,
            IsHidden = true,
            LinkAlias = link.Alias,

            // A whole id is too long for a label.
            LinkTarget = link.Container.Length == 64 && link.Container.All(char.IsAsciiHexDigit) ? link.Container[..12] : link.Container,
        }),
    ];
}
