using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// One network's part of a <see cref="FastPath"/>: its transit link, its programs, and its entries in the table of endpoints. Without
/// those entries the programs do nothing, so they are written last and removed first. Not thread-safe; its owner locks.
/// </summary>
internal sealed class AcceleratedNetwork : IDisposable
{
    private readonly uint _vni;
    private readonly Rtnetlink _links;
    private readonly Rtnetlink _host;
    private readonly List<BpfProgram> _programs = [];
    private readonly Dictionary<string, (MacAddress Mac, FastPathMaps.Endpoint Entry)> _endpoints = [];
    private readonly List<(Rtnetlink Side, int Link, BpfProgram Program)> _hooks = [];
    private readonly TransitLink _transit;
    private readonly BpfProgram _fromEndpoint;
    private readonly int _tunnel;

    public AcceleratedNetwork(FastPath path, OverlayNetworkOptions options, NetworkNamespace ns, Rtnetlink links)
    {
        (Path, _vni, _links, _host) = (path, options.Vni, links, Rtnetlink.Open(options.HostNamespace));
        try
        {
            _transit = TransitLink.Ensure(options, ns, links, _host);
            _tunnel = links.GetLink(options.Subnets[0].Tunnel).Index;
            var code = new NetworkPrograms(path.Maps, _vni);
            _fromEndpoint = Load(code.FromEndpoint(_transit.Inside.Index), "fast_endpoint");
            _hooks.Add((_host, _transit.Outside.Index, path.Send));
            _hooks.Add((links, _transit.Inside.Index, path.Deliver));
            _hooks.Add((links, _tunnel, Load(code.FromTunnel(path.Options.Lease), "fast_tunnel")));
            _hooks.ForEach(static hook => IngressFilter.Set(hook.Side, hook.Link, hook.Program));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public FastPath Path { get; }

    /// <summary>Each end of the transit link counts what is handed to it.</summary>
    public FastPathCounts Counts => TransitLink.Find(_links, _host) is { } transit
        ? new(transit.Outside.Statistics.ReceivedPackets, transit.Inside.Statistics.ReceivedPackets)
        : default;

    /// <summary>False when the kernel's path has got a new VXLAN device, which lacks the program.</summary>
    public bool HasTunnel => _links.FindLink(_tunnel) is not null;

    /// <summary>Takes the programs off a network's links. Those of a killed process have a table that nobody keeps current.</summary>
    public static void RemovePrograms(Rtnetlink links)
    {
        foreach (LinkEntry link in links.FindLink(TransitLink.Name) is null ? [] : links.GetLinks())
        {
            if (NetworkEndpoints.IsPort(link) || link.Kind == "vxlan")
            {
                IngressFilter.Remove(links, link.Index);
            }
        }
    }

    /// <summary>Enters an endpoint, or follows its port if that was made anew.</summary>
    /// <param name="port">The name of its port.</param>
    /// <param name="mac">Its MAC address.</param>
    /// <param name="mayForward">See <see cref="OverlayNetwork.DeclareNoForwarding"/>.</param>
    public void Set(string port, MacAddress mac, bool mayForward)
    {
        if (_links.FindLink(port) is not { } link)
        {
            Remove(port);
            return;
        }

        var entry = new FastPathMaps.Endpoint(link.Index, mayForward ? 0 : _transit.Outside.Index);
        if (_endpoints.TryGetValue(port, out var before) && before == (mac, entry))
        {
            return;
        }

        Remove(port);
        IngressFilter.Set(_links, link.Index, _fromEndpoint);
        try
        {
            // Of two endpoints with one address, the bridge serves the second.
            if (Path.Maps.Endpoints.TryAdd(FastPathMaps.Key.Of(_vni, mac), entry))
            {
                _endpoints.Add(port, (mac, entry));
            }
        }
        catch (BpfException e) when (e.Errno is Errno.E2BIG or Errno.ENOMEM)
        {
            // The table is full, so this endpoint takes the kernel's path.
        }
    }

    public void Remove(string port)
    {
        if (_endpoints.Remove(port, out var endpoint))
        {
            Path.Maps.Endpoints.Remove(FastPathMaps.Key.Of(_vni, endpoint.Mac));
        }
    }

    /// <summary>False when a port's entry has been removed by another object, which detached or replaced its endpoint.</summary>
    public bool StillHas(string port) =>
        !_endpoints.TryGetValue(port, out var endpoint) || Path.Maps.Endpoints.TryGetValue(FastPathMaps.Key.Of(_vni, endpoint.Mac), out _);

    /// <summary>Ends the lease of a remote endpoint that has moved or gone.</summary>
    public void Forget(MacAddress peer) => Path.Maps.Routes.Remove(FastPathMaps.Key.Of(_vni, peer));

    /// <summary>What somebody else has changed. A port or tunnel that is gone is a matter of the kernel's path.</summary>
    public List<Repair> Inspect()
    {
        if (TransitLink.Find(_links, _host)?.Inside.Index != _transit.Inside.Index)
        {
            return [new Repair($"link {_transit.Outside.Name} of the fast path", "was missing or down")];
        }

        var ports = _endpoints.Values.Select(endpoint => (Side: _links, Link: endpoint.Entry.Port, Program: _fromEndpoint));
        return
        [
            .. from hook in _hooks.Concat(ports)
               where !IngressFilter.Runs(hook.Side, hook.Link, hook.Program)
               let link = hook.Side.FindLink(hook.Link)
               where link is not null
               select new Repair($"fast path on {link.Name}", "was missing"),
            .. from endpoint in _endpoints
               where !Path.Maps.Endpoints.TryGetValue(FastPathMaps.Key.Of(_vni, endpoint.Value.Mac), out var found)
                   || found != endpoint.Value.Entry
               select new Repair($"fast path entry of {endpoint.Key}", "was missing or altered"),
        ];
    }

    /// <summary>Leaves all traffic to the kernel's path, so that whoever opens the network next need not know of the fast path.</summary>
    public void Dispose()
    {
        if (!Path.Maps.Endpoints.Descriptor.IsClosed)
        {
            _endpoints.Keys.ToList().ForEach(Remove);
        }

        _programs.ForEach(static program => program.Dispose());
        _host.Dispose();
    }

    private BpfProgram Load(BpfAssembler code, string name)
    {
        _programs.Add(FastPath.Load(code, name));
        return _programs[^1];
    }
}
