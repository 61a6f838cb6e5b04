using System.Diagnostics.CodeAnalysis;
using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;
using SwarmNet.Protocol;
using MeshPort = SwarmNet.Overlay.Mesh.PublishedPort;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The overlay networks that a node takes part in. What the shared tables say becomes what the kernel does, by level: each pass looks at a whole network. Callers hold the gate.
/// </summary>
internal sealed class OverlayNetworks : IAsyncDisposable
{
    /// <summary>The node's own interface on the ingress network.</summary>
    public const string IngressInterface = "swarm_ingress";

    private const string NetworkPrefix = "net-";

    private readonly Dictionary<string, OverlayState> _networks = new(StringComparer.Ordinal);
    private readonly NodeNetworkOptions _options;
    private readonly NetworkGate _gate;
    private readonly TunnelSecurity _security;
    private readonly HostEdge _edge;
    private readonly TimeProvider _time;
    private readonly RefreshLoop _refresh;
    private readonly ServiceNames _serviceNames = new();
    private IEndpointTables? _tables;

    /// <summary>By service: stock engines tell its ports on the ingress network alone.</summary>
    private Dictionary<string, IReadOnlyList<PublishedPort>> _stockPorts = [];

    public OverlayNetworks(NodeNetworkOptions options, NetworkGate gate, TunnelSecurity security, HostEdge edge, TimeProvider time, ILogger logger)
    {
        (_options, _gate, _security, _edge, _time) = (options, gate, security, edge, time);

        // A burst of announcements becomes one refresh.
        _refresh = new RefreshLoop(RefreshAsync, TimeSpan.FromMilliseconds(10), logger);
    }

    /// <summary>The network with this id has other endpoints now, or is gone. Raised under the gate.</summary>
    public event Action<string>? Changed;

    /// <summary>The ingress network has these endpoints now. Raised under the gate.</summary>
    public event Action<IReadOnlyList<NetworkEndpoint>>? IngressChanged;

    /// <summary>Of this start of the daemon: see <see cref="EndpointKey"/>.</summary>
    public required ulong Generation { get; init; }

    public IEnumerable<OverlayState> All => _networks.Values;

    public OverlayState this[string id] => _networks[id];

    public bool TryGet(string id, [NotNullWhen(true)] out OverlayState? network) => _networks.TryGetValue(id, out network);

    /// <summary>Those of these networks that are here. The first that knows a name answers; the ingress network comes last: there services have other virtual addresses, which are the mesh's.</summary>
    public IEnumerable<OverlayState> InLookupOrder(IEnumerable<string> ids) => ids.Select(_networks.GetValueOrDefault).OfType<OverlayState>().OrderBy(n => n.Parameters.IsIngress);

    public string PathOf(string networkId) => Path.Combine(_options.NamespaceDirectory, NetworkPrefix + networkId);

    /// <summary>Brings a network up to date a moment later; all of them for an empty id.</summary>
    public void RefreshSoon(string networkId) => _refresh.Request(networkId);

    /// <summary>Brings those up to date now in which an endpoint of this node has changed.</summary>
    public void RefreshStale()
    {
        foreach (var network in _networks.Values.Where(n => n.IsStale).ToList())
        {
            try
            {
                Refresh(network);
            }
            catch (Exception)
            {
                // No fault of the task's: the loop says what is wrong, and keeps trying.
                RefreshSoon(network.Parameters.Id);
            }
        }
    }

    /// <summary>Needs no gate.</summary>
    public void UseServiceNames(AssignmentsMessage message) => _serviceNames.Apply(message).ForEach(_refresh.Request);

    /// <summary>Announces what this node has, and hears of the others.</summary>
    public void UseTables(IEndpointTables tables)
    {
        _tables = tables;
        tables.Changed += _refresh.Request;
        foreach (var network in _networks.Values)
        {
            tables.Join(network.Parameters.Id);
            AnnounceAll(network.Parameters.Id);
        }
    }

    /// <summary>Announces what the tables lack of this node's endpoints in a network, if it is still in use.</summary>
    public void AnnounceAll(string networkId)
    {
        if (_networks.TryGetValue(networkId, out var network))
        {
            foreach (var endpoint in network.Local.Values)
            {
                Announce(network, endpoint);
            }

            _refresh.Request(network.Parameters.Id);
        }
    }

    /// <summary>Takes an endpoint away, also a half-made one, and its network if nobody else uses that.</summary>
    public void Detach(LocalEndpoint endpoint, string user)
    {
        if (!_networks.TryGetValue(endpoint.NetworkId, out var network))
        {
            return;
        }

        _tables?.Withdraw(endpoint.NetworkId, endpoint.Id);
        if (network.Local.Remove(endpoint.Id))
        {
            network.Overlay.DetachEndpoint(endpoint.Address);
            _refresh.Request(endpoint.NetworkId);
        }

        network.Users.Remove(user);
        Release(network);
    }

    /// <summary>The interfaces of a user that this start of the daemon has not adopted are gone.</summary>
    public void DropLost(string user)
    {
        foreach (var network in _networks.Values.ToList())
        {
            network.Overlay.DropLostEndpoints();
            if (network.Users.Remove(user))
            {
                Release(network);
            }
        }

        RemoveUnused();
    }

    /// <summary>Removes all of them, whoever uses them.</summary>
    public void RemoveAll()
    {
        _edge.SetMeshPorts([]);
        foreach (var network in _networks.Values.ToList())
        {
            network.Users.Clear();
            Release(network);
        }
    }

    /// <summary>Lets go of everything and removes nothing. Without the gate.</summary>
    public async ValueTask DisposeAsync()
    {
        await _refresh.DisposeAsync().ConfigureAwait(false);
        foreach (var network in _networks.Values)
        {
            network.Overlay.Dispose();
        }
    }

    public OverlayState Acquire(Protocol.Network message, string user, Remembrance? remembered = null)
    {
        if (!_networks.TryGetValue(message.Id, out var state))
        {
            var parameters = OverlayParameters.Of(message, UnderlayMtu(), _options.TunnelAddress.AddressFamily);
            _security.Secure(parameters);
            var overlay = OverlayNetwork.Open(new OverlayNetworkOptions
            {
                Id = parameters.Id,
                Vni = parameters.Vni,
                Subnet = parameters.Subnets[0].Subnet,
                Gateway = parameters.Subnets[0].Gateway,
                MoreSubnets = [.. parameters.Subnets.Skip(1)],
                IPv6Subnet = parameters.Subnet6,
                Mtu = parameters.Mtu,
                Port = _security.Port,
                LocalVtep = _options.TunnelAddress,
                NamespacePath = PathOf(parameters.Id),
            });
            _security.Mark(parameters, overlay);
            state = new OverlayState(parameters, message.ToByteArray(), overlay) { Remembered = remembered, Told = new(parameters.Id, _edge.Resolver.Claim(parameters.Id)) };
            _networks.Add(parameters.Id, state);
            _tables?.Join(parameters.Id);
            Refresh(state);
        }

        state.Users.Add(user);
        return state;
    }

    public void Release(OverlayState network)
    {
        if (network.Users.Count > 0 || !_networks.Remove(network.Parameters.Id))
        {
            return;
        }

        _tables?.Leave(network.Parameters.Id);
        _edge.Resolver.Clear(network.Parameters.Id);
        network.Overlay.Delete();
        _security.Release(network.Parameters);
        Changed?.Invoke(network.Parameters.Id);
    }

    /// <summary>Networks of an earlier start of the daemon whose last task is gone: a network made later may need their VNI.</summary>
    public void RemoveUnused()
    {
        foreach (var path in Directory.GetFiles(_options.NamespaceDirectory, NetworkPrefix + "*"))
        {
            if (!_networks.ContainsKey(Path.GetFileName(path)[NetworkPrefix.Length..]))
            {
                OverlayNetwork.DeleteUnused(path);
            }
        }
    }

    public void JoinIngress(NetworkAttachment attachment)
    {
        if (attachment.Addresses.Count == 0 || !LocalEndpoint.TryParse(attachment.Addresses[0], out var address, out var prefix))
        {
            return;
        }

        var network = Acquire(attachment.Network, OverlayState.NodeUser);
        var id = EndpointKey.Of(Generation, network.Parameters.Id, $"{OverlayState.NodeUser} {_options.TunnelAddress}");
        if (network.Local.TryGetValue(id, out var present))
        {
            if (present.Address.Equals(address))
            {
                return;
            }

            network.Overlay.DetachEndpoint(present.Address);
            network.Local.Remove(id);
            _tables?.Withdraw(network.Parameters.Id, id);
        }

        using var home = NetworkNamespace.OpenCurrent();
        network.Overlay.AttachEndpoint(home, IngressInterface, address);
        var endpoint = new LocalEndpoint(id, network.Parameters.Id, IngressInterface, address, prefix);
        network.Local.Add(id, endpoint);
        Announce(network, endpoint);
        Refresh(network);
    }

    public void Announce(OverlayState network, LocalEndpoint endpoint)
    {
        if (_tables is null)
        {
            return;
        }

        var id = network.Parameters.Id;
        var mac = OverlayNetwork.MacOf(endpoint.Address);
        _tables.AnnouncePeer(id, endpoint.Id, new PeerEntry(endpoint.Address, endpoint.PrefixLength, mac, _options.TunnelAddress) { Address6 = endpoint.Address6 });
        if (endpoint.Announced is { } service)
        {
            _tables.AnnounceEndpoint(id, service);
        }
    }

    /// <summary>
    /// What endpoints of all nodes serve. What another one says counts only for addresses that an endpoint can have: a published port is translated to them, and
    /// would else lead to whatever listens on this host.
    /// </summary>
    public IEnumerable<NetworkEndpoint> EndpointsOf(OverlayState network)
    {
        // An address that is ours now may still be announced by the node that had it before.
        var own = network.Local.Values.Select(e => e.Address).ToHashSet();
        var foreign = (_tables?.Endpoints(network.Parameters.Id) ?? []).Where(e => network.Parameters.CanHave(e) && !own.Contains(e.Address));
        List<NetworkEndpoint> known = [.. network.Local.Values.Select(e => e.Announced).OfType<NetworkEndpoint>(), .. foreign];
        return network.Remembered?.With(known) ?? known;
    }

    /// <summary>Endpoints that are behind other nodes' tunnel ends.</summary>
    public IEnumerable<PeerEntry> PeersOf(OverlayState network)
    {
        var announced = _tables?.Peers(network.Parameters.Id) ?? [];
        var own = network.Local.Values.Select(e => e.Address).ToHashSet();
        var macs = own.Select(OverlayNetwork.MacOf).ToHashSet();
        return (network.Remembered?.With(announced) ?? announced)
            .Where(p => network.Parameters.CanHave(p, _options.TunnelAddress) && !own.Contains(p.Address) && !macs.Contains(p.Mac));
    }

    /// <summary>Addresses that belong to nodes rather than tasks: those that are announced as peers and serve nothing.</summary>
    public List<IPAddress> EntryNodes(OverlayState ingress)
    {
        var serving = EndpointsOf(ingress).Select(e => e.Address).ToHashSet();
        return [.. PeersOf(ingress).Select(p => p.Address).Where(a => !serving.Contains(a)), .. ingress.Local.Values.Where(e => e.Service is null).Select(e => e.Address)];
    }

    private async Task RefreshAsync(string networkId, CancellationToken cancellationToken)
    {
        using var held = await _gate.EnterAsync(cancellationToken).ConfigureAwait(false);
        // Empty: events were lost, look at everything.
        foreach (var network in _networks.Values.Where(n => networkId.Length == 0 || n.Parameters.Id == networkId).ToList())
        {
            Refresh(network);
        }
    }

    private void Refresh(OverlayState network)
    {
        var endpoints = EndpointsOf(network).ToList();
        (network.Names, network.IsStale) = (NetworkNames.Of(endpoints), false);
        var peers = PeersOf(network).ToList();
        network.HasStockPeers = peers.Exists(p => EndpointKey.IsStock(p.Key));
        _security.SetPeers(network.Parameters, peers);
        network.Overlay.SetPeers([.. peers.SelectMany(ToPeers)]);
        try
        {
            Changed?.Invoke(network.Parameters.Id);
        }
        finally
        {
            // After the balancers, so that a virtual address works when its name does.
            RefreshNames(network, endpoints);
        }

        if (network.Parameters.IsIngress)
        {
            RefreshMesh();
            IngressChanged?.Invoke(endpoints);
        }
    }

    private void RefreshNames(OverlayState network, List<NetworkEndpoint> endpoints)
    {
        if (network.Parameters.IsIngress)
        {
            var before = _stockPorts;
            _stockPorts = endpoints.Where(e => e.Policy == EndpointPolicy.Stock).DistinctBy(e => e.ServiceId).ToDictionary(e => e.ServiceId, e => e.Ports);
            if (before.Count != _stockPorts.Count || before.Any(service => !service.Value.SequenceEqual(_stockPorts.GetValueOrDefault(service.Key, []))))
            {
                RefreshSoon("");
            }
        }

        HashSet<NetworkEndpoint> named =
        [
            .. endpoints.Select(e => e is { Ports: [], ServicePorts: [] } && _stockPorts.TryGetValue(e.ServiceId, out var ports) ? e with { ServicePorts = ports } : e),
            .. network.Local.Values.Where(e => e is { IsEnabled: false, Service: not null }).Select(e => e.Service! with { IsDisabled = true }),
        ];
        _edge.Resolver.Change(network.Told.Update(named, _serviceNames.On(network.Parameters.Id), _time.GetUtcNow()));
    }

    private void RefreshMesh()
    {
        var ports = new Dictionary<(byte, ushort), MeshPort>();
        foreach (var (key, port) in _networks.Values.Where(n => n.Parameters.IsIngress).SelectMany(n => n.Names.PublishedPorts))
        {
            ports.TryAdd((key.Protocol, key.Port), port);
        }

        _edge.SetMeshPorts([.. ports.Values]);
    }

    /// <summary>One peer per address.</summary>
    private static IEnumerable<OverlayPeer> ToPeers(PeerEntry entry)
    {
        yield return new OverlayPeer(entry.Address, entry.Mac, entry.TunnelEnd) { Generation = entry.Version };

        // One outside the network's IPv6 subnet is ignored there.
        if (entry.Address6 is { } address6)
        {
            yield return new OverlayPeer(address6.Address, entry.Mac, entry.TunnelEnd) { Generation = entry.Version };
        }
    }

    /// <summary>The MTU of the link that has the tunnel's address; Ethernet's where no link has it.</summary>
    private int UnderlayMtu()
    {
        const int Ethernet = 1500;
        if (_options.UnderlayMtu is { } given)
        {
            return given;
        }

        using var links = Rtnetlink.Open();
        var link = links.GetAddresses().FirstOrDefault(a => a.Address.Equals(_options.TunnelAddress))?.Link;
        // Loopback's 65536 is no MTU of a network.
        return link is { } index && links.FindLink(index) is { Mtu: <= ushort.MaxValue and var mtu } ? mtu : Ethernet;
    }
}
