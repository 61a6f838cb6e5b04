using System.Net;
using SwarmNet.Dns;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Agent.Network;

// What the tables say becomes what the kernel does. By level: each pass looks at a whole network. Callers hold the gate.
public sealed partial class NodeNetwork
{
    private readonly ServiceNames _serviceNames = new();

    /// <summary>Takes the names of services from a manager's message: no name server outside is asked for them. Messages come in order, one at a time.</summary>
    public void UseServiceNames(Protocol.AssignmentsMessage message) => _serviceNames.Apply(message).ForEach(_refresh.Request);

    private async Task RefreshAsync(string networkId, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // Empty: events were lost, look at everything.
            foreach (var network in _networks.Values.Where(n => networkId.Length == 0 || n.Parameters.Id == networkId).ToList())
            {
                Refresh(network);
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    private void Refresh(OverlayState network)
    {
        var id = network.Parameters.Id;
        var before = network.Names;
        network.Names = NetworkNames.Of(EndpointsOf(network), network.Local.Values.Where(e => !e.IsEnabled).Select(e => e.Service).OfType<NetworkEndpoint>());
        network.LapsedNames.Update(before, network.Names, _time.GetUtcNow());
        var peers = PeersOf(network).ToList();
        foreach (var subnet in network.Parameters.Subnets)
        {
            Tunnels().SetPeers(subnet.Vni, peers.Select(p => p.TunnelEnd));
            if (network.Parameters.IsEncrypted)
            {
                Encryption().SetPeers(subnet.Vni, peers.Select(p => p.TunnelEnd));
            }
        }

        network.Overlay.SetPeers([.. peers.SelectMany(ToPeers)]);
        network.Zone = network.Names.ToZone(network.Parameters, network.LapsedNames.Names.Concat(_serviceNames.On(id)));
        foreach (var sandbox in _sandboxes.Values)
        {
            if (sandbox.Endpoints.Any(e => e.NetworkId == id))
            {
                Update(sandbox);
            }
        }

        if (network.Parameters.IsIngress)
        {
            RefreshMesh();
        }

        _saving.Request(id);
    }

    /// <summary>
    /// What endpoints of all nodes serve. What another one says counts only for addresses that an endpoint can have: a published port is translated to them, and
    /// would else lead to whatever listens on this host.
    /// </summary>
    private IEnumerable<NetworkEndpoint> EndpointsOf(OverlayState network)
    {
        // An address that is ours now may still be announced by the node that had it before.
        var own = network.Local.Values.Select(e => e.Address).ToHashSet();
        var foreign = (_tables?.Endpoints(network.Parameters.Id) ?? []).Where(e => network.Parameters.CanHave(e) && !own.Contains(e.Address));
        List<NetworkEndpoint> known = [.. network.Local.Values.Select(e => e.Announced).OfType<NetworkEndpoint>(), .. foreign];
        return network.Remembered?.With(known) ?? known;
    }

    /// <summary>Endpoints that are behind other nodes' tunnel ends.</summary>
    private IEnumerable<PeerEntry> PeersOf(OverlayState network)
    {
        var announced = _tables?.Peers(network.Parameters.Id) ?? [];
        var own = network.Local.Values.Select(e => e.Address).ToHashSet();
        var macs = own.Select(OverlayNetwork.MacOf).ToHashSet();
        return (network.Remembered?.With(announced) ?? announced)
            .Where(p => network.Parameters.CanHave(p, _options.TunnelAddress) && !own.Contains(p.Address) && !macs.Contains(p.Mac));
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

    /// <summary>A sandbox's view: the services and names of all networks that it is on.</summary>
    private void Update(SandboxState sandbox)
    {
        if (sandbox.Balancer is null)
        {
            return;
        }

        var services = new Dictionary<IPAddress, VirtualService>();
        foreach (var endpoint in sandbox.Endpoints)
        {
            foreach (var (vip, service) in _networks[endpoint.NetworkId].Names.VirtualServices)
            {
                services.TryAdd(vip, service);
            }
        }

        sandbox.Balancer.SetServices([.. services.Values]);
        sandbox.Dns?.UpdateZone(ZoneOf(sandbox));
        if (sandbox.Endpoints.FirstOrDefault(e => _networks[e.NetworkId].Parameters.IsIngress) is { } ingress)
        {
            sandbox.ReturnPath?.SetEntries(EntryNodes(_networks[ingress.NetworkId]));
        }
    }

    /// <summary>Addresses that belong to nodes rather than tasks: those that are announced as peers and serve nothing.</summary>
    private List<IPAddress> EntryNodes(OverlayState ingress)
    {
        var serving = EndpointsOf(ingress).Select(e => e.Address).ToHashSet();
        return [.. PeersOf(ingress).Select(p => p.Address).Where(a => !serving.Contains(a)), .. ingress.Local.Values.Where(e => e.Service is null).Select(e => e.Address)];
    }

    private void Announce(OverlayState network, LocalEndpoint endpoint)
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

    private ZoneView ZoneOf(SandboxState sandbox) => new(InLookupOrder(sandbox.Endpoints).Select(n => n.Zone).Concat(LansOf(sandbox).Select(lan => lan.ToZone())));

    // The first network that knows a name answers. The ingress network comes last: there services have other virtual addresses, which are the mesh's.
    private IEnumerable<OverlayState> InLookupOrder(IReadOnlyList<LocalEndpoint> endpoints) =>
        endpoints.Select(e => _networks[e.NetworkId]).OrderBy(n => n.Parameters.IsIngress);
}
