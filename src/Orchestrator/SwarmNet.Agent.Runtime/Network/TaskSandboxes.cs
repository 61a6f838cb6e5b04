using System.Diagnostics.CodeAnalysis;
using System.Net;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Engine.Names;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Networks;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Agent.Network;

/// <summary>The sandboxes of a node's tasks: building, adopting, keeping their view of names and services up to date, tearing down. Callers hold the gate.</summary>
internal sealed class TaskSandboxes(
    NodeNetworkOptions options, OverlayNetworks overlays, LanNetworks lans, TaskPorts ports, TaskBalancers balancers, NodePolicy policy,
    HostEdge edge, TrafficMetrics metrics) : IDisposable
{
    /// <summary>Of the files that keep their namespaces.</summary>
    public const string Prefix = "task-";

    private readonly Dictionary<string, SandboxState> _sandboxes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _empty = new(StringComparer.Ordinal);
    private readonly IngressViews _views = new(overlays);

    public IEnumerable<SandboxState> All => _sandboxes.Values;

    public bool TryGet(string taskId, [NotNullWhen(true)] out SandboxState? sandbox) => _sandboxes.TryGetValue(taskId, out sandbox);

    public string PathOf(string taskId) => Path.Combine(options.NamespaceDirectory, Prefix + taskId);

    /// <inheritdoc cref="INodeNetwork.CreateNamespaceAsync"/>
    public string CreateNamespace(string taskId)
    {
        Remove(taskId);
        NetworkNamespace.Create(PathOf(taskId)).Dispose();
        _empty.Add(taskId);
        return PathOf(taskId);
    }

    /// <summary>Makes a task's sandbox, or adopts the one that is there.</summary>
    public TaskSandbox Build(SwarmTask task, string containerId)
    {
        edge.Resolver.Prepare();
        var (name, path) = (TaskTemplate.NameOf(task), PathOf(task.Id));
        var exists = StoredPath.IsFile(path);
        var isAdopted = !_empty.Remove(task.Id) && exists;
        var isConfined = TaskConfinement.IsConfined(task, isAdopted ? path : null);
        var isEgressFirst = InterfaceNames.IsEgressFirst(task, isConfined, isAdopted ? path : null);
        var endpoints = LocalEndpoint.Of(task, name, containerId, overlays.Generation, isEgressFirst);
        var ns = exists ? NetworkNamespace.Open(path) : NetworkNamespace.Create(path);
        var sandbox = new SandboxState(task.Id, containerId, name, ns, endpoints)
        {
            IsConfined = isConfined,
            IsEgressFirst = isEgressFirst,
            NetworkIds = [.. task.Networks.Select(a => a.Network?.Id).OfType<string>()],
            ServiceId = task.ServiceId,
            MayFilter = !TaskBalancers.HasOnlySockets(task.Spec?.Container),
            IsJoinable = NetworkSharing.IsOwner(task.Spec?.Container),
            ServiceName = task.ServiceAnnotations?.Name ?? "",
            Project = ProjectNames.ProjectOf(task),
        };
        var result = Add(sandbox, task, isAdopted, () => Equip(sandbox, task, isAdopted));
        if (isAdopted)
        {
            balancers.Adopted(task, sandbox.Namespace, PortsOf(sandbox));
        }

        return result;
    }

    public void BalanceByPackets(string containerId)
    {
        if (All.FirstOrDefault(s => s.ContainerId == containerId) is { Balancer: SocketBalancer shared } sandbox)
        {
            // The new balancer has the services before the old one lets go.
            sandbox.Balancer = balancers.OpenOwn(sandbox.Namespace);
            Update(sandbox);
            balancers.Leave(sandbox, shared);
        }
    }

    /// <summary>Gives a person's container the interface that is its attachment, or adopts it. Its way out, its resolver and its ports are the engine's.</summary>
    public TaskSandbox Connect(SwarmTask task, LentSandbox lent)
    {
        var (container, attachment) = (lent.Container, task.Networks[0]);
        var shared = All.FirstOrDefault(s => s.ContainerId == container.Id)?.Shared ?? new SharedSandbox(lent);
        if (!shared.NetworkIds.Contains(attachment.Network.Id))
        {
            shared.NetworkIds.Add(attachment.Network.Id);
        }

        List<LocalEndpoint> endpoints = [.. LocalEndpoint.Of(task, container.Name, container.Id, overlays.Generation).Select(e => e with { InterfaceName = lent.Interface })];
        var sandbox = new SandboxState(task.Id, container.Id, container.Name, shared.Namespace, endpoints) { Shared = shared, NetworkIds = shared.NetworkIds };
        shared.Attachments.Add(task.Id, attachment.Network.Id);
        return Add(sandbox, task, isAdopted: false, () =>
        {
            if (LanNetworks.Handles(attachment))
            {
                lans.Join(sandbox, attachment, lent.Interface);
            }
            else
            {
                shared.Balancer ??= balancers.OpenOwn(shared.Namespace);
            }

            return new TaskSandbox(lent.NamespacePath, [], "", null);
        });
    }

    /// <summary>Changes what a task's endpoints say of their service; false for a task without a sandbox.</summary>
    public bool ChangeService(string taskId, Action<LocalEndpoint> change)
    {
        if (!_sandboxes.TryGetValue(taskId, out var sandbox))
        {
            return false;
        }

        foreach (var endpoint in sandbox.Endpoints)
        {
            change(endpoint);
            overlays.Announce(overlays[endpoint.NetworkId], endpoint);
            overlays[endpoint.NetworkId].IsStale = true;
        }

        return true;
    }

    /// <summary>Shows those on a network what is there now.</summary>
    /// <param name="networkId">The network.</param>
    /// <param name="change">Null when it is gone.</param>
    public void Update(string networkId, RecordsChange? change)
    {
        HashSet<IServiceBalancer> done = [];
        var vips = _views.Follow(networkId, change);
        foreach (var sandbox in All.Where(s => s.NetworkIds.Contains(networkId)))
        {
            Update(sandbox, done, vips);
        }
    }

    /// <summary>Gives the interfaces on a network the MTU that it has now.</summary>
    public void FollowMtu(string networkId)
    {
        foreach (var sandbox in All)
        {
            foreach (var endpoint in sandbox.Endpoints.Where(e => e.NetworkId == networkId && overlays.Holds(e)))
            {
                try
                {
                    overlays[networkId].Overlay.RepairEndpoint(
                        sandbox.Namespace, endpoint.InterfaceName, endpoint.Address, address6: endpoint.Address6?.Address);

                    // IPv6 needs an MTU of 1,280, and comes back without its address and routes.
                    sandbox.ReturnPath?.Repair();
                }
                catch (Exception e) when (e is LinuxException or Netlink.NetlinkException or OverlayException)
                {
                    // One broken sandbox must not hold up the others. The next repair pass reports it.
                }
            }
        }
    }

    /// <summary>Removes a sandbox, also one that an earlier start of the daemon left and this one has not adopted.</summary>
    public void Remove(string taskId)
    {
        _empty.Remove(taskId);
        if (_sandboxes.Remove(taskId, out var sandbox))
        {
            metrics.Remove(sandbox);
            Demolish(sandbox);
        }
        else if (StoredPath.IsFile(PathOf(taskId)))
        {
            edge.Ports.Release(PathOf(taskId));
            edge.Resolver.Close(PathOf(taskId));
            EndpointNamespace.Delete(PathOf(taskId));
            ForgetEnded();
            overlays.DropLost(taskId);
            policy.Remove(taskId);
        }
    }

    /// <summary>Removes what an earlier start left of tasks other than these.</summary>
    public void RemoveOthers(IReadOnlySet<string> taskIds)
    {
        foreach (var path in Directory.GetFiles(options.NamespaceDirectory, Prefix + "*").Where(path => !taskIds.Contains(Path.GetFileName(path)[Prefix.Length..])))
        {
            edge.Ports.Release(path);
            edge.Resolver.Close(path);
            EndpointNamespace.Delete(path);
        }

        ForgetEnded();
    }

    public void RemoveAll()
    {
        foreach (var sandbox in All.ToList())
        {
            Remove(sandbox.TaskId);
        }

        balancers.Delete();
    }

    /// <summary>Lets go of everything and removes nothing.</summary>
    public void Dispose()
    {
        // First: its thread uses the namespaces.
        balancers.Dispose();
        foreach (var owner in All.Select(sandbox => (IDisposable?)sandbox.Shared ?? sandbox).Distinct())
        {
            owner.Dispose();
        }
    }

    /// <summary>Puts a sandbox on its overlay networks, has the rest made, and announces it.</summary>
    private TaskSandbox Add(SandboxState sandbox, SwarmTask task, bool isAdopted, Func<TaskSandbox> equip)
    {
        try
        {
            foreach (var endpoint in sandbox.Endpoints)
            {
                var network = overlays.Acquire(task.Networks.First(a => a.Network.Id == endpoint.NetworkId).Network, task.Id);
                overlays.Claim(network, endpoint, isAdopted);
                policy.Add(sandbox, network.Overlay, endpoint);
                if (sandbox.Shared is not null)
                {
                    // A standalone container may be running already.
                    policy.Require(task.Id);
                }

                network.Overlay.AttachEndpoint(sandbox.Namespace, endpoint.InterfaceName, endpoint.Address, address6: endpoint.Address6?.Address);
                network.Local.Add(endpoint.Id, endpoint);
                if (sandbox.Shared is null && TaskBalancers.HasOnlySockets(task.Spec?.Container))
                {
                    network.Overlay.DeclareNoForwarding(endpoint.Address);
                }
            }

            sandbox.Result = equip() with { OwnAddresses = lans.Of(sandbox).ToDictionary(lan => lan.Network.Id, lan => $"{lan.Members[task.Id].Address}/{lan.Subnet.Length}") };
            Update(sandbox);
            sandbox.Shared?.Lent.ShowNames(ViewsOf(sandbox));
        }
        catch when (isAdopted)
        {
            // A container may run in it: what works goes on working, and the caller tries again or removes it.
            LetGo(sandbox);
            throw;
        }
        catch
        {
            Demolish(sandbox);
            throw;
        }

        _sandboxes.Add(task.Id, sandbox);
        metrics.Add(sandbox, isAdopted);
        foreach (var endpoint in sandbox.Endpoints)
        {
            var network = overlays[endpoint.NetworkId];
            overlays.Announce(network, endpoint);

            // Its names are taken from now on, though nothing answers to them.
            overlays.RefreshSoon(endpoint.NetworkId);
            if (sandbox.Project.Length > 0 && !isAdopted)
            {
                // Its first query must already find the project's own names.
                overlays.CatchUp(endpoint.NetworkId);
            }
        }

        return sandbox.Result;
    }

    /// <summary>What a task has beside its overlay networks: way out, LAN, ports, balancer, resolver.</summary>
    private TaskSandbox Equip(SandboxState sandbox, SwarmTask task, bool isAdopted)
    {
        var (ns, endpoints, onLans) = (sandbox.Namespace, sandbox.Endpoints, task.Networks.Where(LanNetworks.Handles).ToList());
        var hasNetworks = endpoints.Count + onLans.Count > 0;
        var hasOpenNetwork = endpoints.Any(e => !overlays[e.NetworkId].Parameters.IsInternal)
            || onLans.Exists(a => LanNetworks.IsBridge(a) && !a.Network.Spec.Internal);
        if (!sandbox.IsConfined && (!hasNetworks || hasOpenNetwork))
        {
            var wantsIPv6 = endpoints.Any(e => e.Address6 is not null && !overlays[e.NetworkId].Parameters.IsInternal)
                && edge.PrepareIPv6Egress();
            sandbox.GatewayAddress = edge.Gateway.Attach(ns, sandbox.GatewayEnd with { WantsIPv6Egress = wantsIPv6 });
            policy.Add(sandbox, edge.Gateway);
        }

        if (IngressOf(sandbox) is { } served)
        {
            if (hasOpenNetwork)
            {
                ports.ShowSources(sandbox, task, overlays[served.NetworkId], served);
            }

            sandbox.IngressGuard = TaskPorts.Guard(sandbox, task, overlays[served.NetworkId], served);
        }

        // Under Compose, a VPN server's rule for eth0 also covers the project's network.
        if (sandbox is { IsEgressFirst: true, MayFilter: true })
        {
            sandbox.Masquerade = ForwardingMasquerade.Open(ns, OwnSubnetsOf(sandbox));
        }

        var taken = endpoints.Select(e => e.InterfaceName).Append(sandbox.GatewayAddress is null ? "" : sandbox.GatewayEnd.InterfaceName);
        foreach (var (attachment, name) in onLans.Zip(Enumerable.Range(0, task.Networks.Count + 1).Select(i => $"eth{i}").Except(taken)))
        {
            lans.Join(sandbox, attachment, name);
        }

        var gateway = sandbox.GatewayAddress;
        var published = ports.PublishHostPorts(task, sandbox, PathOf(task.Id));
        sandbox.Targets = TaskPorts.TargetsOf(task, IngressOf(sandbox)?.Address, gateway);
        sandbox.Delivery = ports.Deliver(sandbox, task, IngressOf(sandbox), lans.Of(sandbox), isAdopted);
        var resolvConf = ContainerResolver.ReadHost(options.ResolvConfPath).With((task.Spec?.Container?.DnsConfig).Or(edge.Dns));
        var hooks = balancers.HooksFor(task);
        if (endpoints.Count > 0)
        {
            sandbox.Balancer = hooks is null
                ? balancers.OpenOwn(ns)
                : balancers.OpenShared(ns, PortsOf(sandbox), overlays.InLookupOrder(sandbox.NetworkIds).Select(n => n.Parameters.Id));
        }

        // The host's name servers are asked from the host: for a task without a way out that would be one (CVE-2024-29018).
        var isInternal = gateway is null && onLans.TrueForAll(a => a.Network.Spec.Internal);
        sandbox.Resolver = new SandboxResolver(edge.Resolver, ns, hooks) { ForwardsFromInside = sandbox.IsJoinable };
        sandbox.Resolver.ShowSwarm(ViewsOf(sandbox));
        sandbox.Resolver.Open([], isInternal ? null : options.ResolvConfPath, (task.Spec?.Container?.DnsConfig).Or(edge.Dns));

        var members = lans.Of(sandbox).Select(lan => lan.Members[task.Id]).ToList();

        // As in Docker (libnetwork, getEtcHostsAddrs), the host name has neither the ingress address nor the gateway's, which peers
        // cannot reach. A task without another network keeps one of them, so that its name resolves.
        var own = endpoints.Where(e => !overlays[e.NetworkId].Parameters.IsIngress).ToList();
        List<IPAddress?> addresses = own.Count + members.Count == 0
            ? [IngressOf(sandbox)?.Address ?? gateway]
            : [.. own.Select(e => e.Address), .. members.Select(m => m.Address), .. own.Select(e => e.Address6?.Address),
                .. members.Select(m => m.Address6)];
        return new TaskSandbox(
            PathOf(task.Id), [.. addresses.OfType<IPAddress>()], resolvConf.ForNamespace(ContainerResolver.Address), published)
        {
            HostAddress = gateway is null ? null : edge.Gateway.Gateway,
        };
    }

    /// <summary>Takes a sandbox and all that only it needed away; works on a half-built one too.</summary>
    private void Demolish(SandboxState sandbox)
    {
        try
        {
            Dismantle(sandbox);
        }
        finally
        {
            // Another try finds the namespace by its path, but no longer these endpoints.
            overlays.Detach(sandbox.Endpoints, sandbox.TaskId);
            policy.Remove(sandbox.TaskId);
        }
    }

    private void Dismantle(SandboxState sandbox)
    {
        lans.Leave(sandbox);
        if (sandbox.Shared is not { } shared)
        {
            ports.Release(sandbox.TaskId, PathOf(sandbox.TaskId));
            balancers.Remove(sandbox);
            sandbox.Resolver?.EndNamespace();
            sandbox.Dispose();
            edge.Resolver.Close(PathOf(sandbox.TaskId));
            if (sandbox.MayFilter)
            {
                // Other containers may keep the namespace alive, and must not get its egress without the task's tunnel.
                EndpointNamespace.Delete(PathOf(sandbox.TaskId));
            }
            else
            {
                // The links go with the namespace; nothing waits for them.
                NetworkNamespace.Delete(PathOf(sandbox.TaskId));
            }
        }
        else if (shared.Leave(sandbox.TaskId))
        {
            Update(sandbox);
            shared.Lent.ShowNames(ViewsOf(sandbox));
        }
    }

    /// <summary>Forgets a sandbox of which only a part could be adopted; its namespace, and the networks that it is on, stay.</summary>
    private void LetGo(SandboxState sandbox)
    {
        lans.Leave(sandbox, isKept: true);
        (sandbox.Balancer as SocketBalancer)?.ReleaseClient(sandbox.Namespace);
        sandbox.Dispose();
        foreach (var endpoint in sandbox.Endpoints)
        {
            if (overlays.TryGet(endpoint.NetworkId, out var network))
            {
                network.Local.Remove(endpoint.Id);
            }
        }
    }

    /// <summary>A sandbox's view: the services of all networks that it is on.</summary>
    /// <param name="sandbox">The sandbox.</param>
    /// <param name="done">Balancers that are up to date already: many share one.</param>
    /// <param name="vips">All that may differ from what its balancer was last given; null = any.</param>
    private void Update(SandboxState sandbox, HashSet<IServiceBalancer>? done = null, HashSet<IPAddress>? vips = null)
    {
        sandbox.IngressGuard?.SetEntries(overlays[IngressOf(sandbox)!.NetworkId].Records.ScopingNodes);

        // A sandbox without a return path has no view: its interface keeps the route to its subnet.
        var view = sandbox.ReturnPath is null ? null : _views.Of(overlays[IngressOf(sandbox)!.NetworkId], sandbox.NetworkIds);
        if (view is not null)
        {
            // Routes first, so that a VIP leads somewhere.
            ShowIngress(sandbox, view);
        }

        if (vips is not { Count: 0 } && (sandbox.Balancer ?? sandbox.Shared?.Balancer) is { } balancer && done?.Add(balancer) != false)
        {
            var networks = overlays.InLookupOrder(sandbox.NetworkIds).ToList();
            if (vips is not null && balancer is SocketBalancer sockets)
            {
                sockets.ChangeServices([.. vips.Where(vip => Find(vip) is null)], [.. vips.Select(Find).OfType<VirtualService>()]);
            }
            else
            {
                var all = networks.SelectMany(network => network.Vips).Distinct();
                balancer.SetServices([.. all.Select(Find).OfType<VirtualService>()]);
            }

            // Subnets may overlap, and a VIP that has lapsed on one network must not hide a service of the next.
            VirtualService? Find(IPAddress vip) => networks.Where(network => !network.Parameters.IsIngress || view?.Uses(vip) != false)
                .Select(network => network.FindService(vip)).FirstOrDefault(service => service is not null)
                ?? (networks.Exists(network => network.Lapsed.Contains(vip)) ? new(vip, []) : null);
        }
    }

    private void ShowIngress(SandboxState sandbox, IngressView view)
    {
        if (sandbox.ReturnPath is { } path)
        {
            var endpoint = IngressOf(sandbox)!;
            var ingress = overlays[endpoint.NetworkId];
            path.SetEntries(ingress.Records.EntryNodes, ingress.Records.PathMtus);
            path.SetNeighbours(IngressRoutes(sandbox, endpoint, view));
            if (ingress.Records.HasStockPeers)
            {
                path.RedirectPublishedPorts();
                sandbox.IngressGuard?.AdmitPublishedPorts();
            }
        }
    }

    private static IReadOnlyList<IPNetwork> IngressRoutes(SandboxState sandbox, LocalEndpoint endpoint, IngressView view)
    {
        if (!sandbox.IsConfined)
        {
            return Serves(PortProtocol.Sctp) ? view.SctpRoutes : view.Routes;
        }

        // An unbound socket needs some route to its client before the return path can take its answer.
        return Serves(PortProtocol.Udp) || Serves(PortProtocol.Sctp) ? [new IPNetwork(IPAddress.Any, 0)] : [];

        bool Serves(PortProtocol protocol) =>
            endpoint.Service?.Ports.Any(port => port.Protocol == LocalEndpoint.ProtocolNumber(protocol)) == true;
    }

    /// <summary>What the host's programs know of a namespace does not go with it.</summary>
    private void ForgetEnded()
    {
        if (balancers.Hooks is not null)
        {
            var living = Directory.GetFiles(options.NamespaceDirectory, Prefix + "*").Select(path =>
            {
                using var ns = NetworkNamespace.Open(path);
                return ns.Cookie;
            }).ToHashSet();
            balancers.Forget(cookie => !living.Contains(cookie));
        }
    }

    private IEnumerable<(string InterfaceName, IPNetwork Subnet)> OwnSubnetsOf(SandboxState sandbox) =>
        from endpoint in sandbox.Endpoints
        let network = overlays[endpoint.NetworkId]
        where !network.Parameters.IsIngress
        from subnet in network.View.Subnets.Select(IPNetwork.Parse)
        where subnet.Contains(endpoint.Address) || (endpoint.Address6 is { } own && subnet.Contains(own.Address))
        select (endpoint.InterfaceName, subnet);

    private List<ClientPort> PortsOf(SandboxState sandbox) =>
        [.. sandbox.Endpoints.Select(e => new ClientPort(overlays[e.NetworkId].Overlay, e.Address))];

    private LocalEndpoint? IngressOf(SandboxState sandbox) => sandbox.Endpoints.FirstOrDefault(e => overlays[e.NetworkId].Parameters.IsIngress);

    private List<NetworkView> ViewsOf(SandboxState sandbox) =>
    [
        .. overlays.InLookupOrder(sandbox.NetworkIds).Select(n => new NetworkView(n.View) { Project = sandbox.Project }),
        .. lans.Among(sandbox.NetworkIds).Select(lan => lan.ViewOf(sandbox.Shared?.Attachments.Keys.FirstOrDefault(lan.Members.ContainsKey) ?? sandbox.TaskId)),
    ];
}
