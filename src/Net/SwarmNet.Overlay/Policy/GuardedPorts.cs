using System.Net;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>
/// The guarded ports of one network or gateway, and their programs. A port's entry is written before its filters are attached, and
/// removed after them. Not thread-safe; its owner locks.
/// </summary>
internal sealed class GuardedPorts : IDisposable
{
    private readonly PolicyMaps _maps;
    private readonly Func<LinkEntry, uint?> _addressOf;
    private readonly Rtnetlink _links;
    private readonly Dictionary<PolicyHook, BpfProgram> _programs = [];

    // The link is 0 until the endpoint is attached.
    private readonly Dictionary<IPAddress, (GuardedEndpoint Endpoint, int Link)> _endpoints = [];

    /// <param name="maps">The host's tables.</param>
    /// <param name="scope">Which ports.</param>
    /// <param name="ns">Their namespace.</param>
    /// <param name="addressOf">The address of a port's endpoint; null for other links.</param>
    public GuardedPorts(PolicyMaps maps, PolicyScope scope, NetworkNamespace? ns, Func<LinkEntry, uint?> addressOf)
    {
        (_maps, Scope, _addressOf, _links) = (maps, scope, addressOf, Rtnetlink.Open(ns));
        try
        {
            foreach (PolicyHook hook in Enum.GetValues<PolicyHook>().Where(hook => hook != PolicyHook.Delivery || !scope.IsGateway))
            {
                _programs[hook] = BpfProgram.Load(BpfProgramType.SchedCls, new PolicyProgram(maps, scope, hook).Code, name: "policy");
            }

            maps.Ports.Remove(key => key.Namespace == scope.Namespace && _links.FindLink(key.Link) is null);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public PolicyScope Scope { get; }

    public BpfProgram? Delivery => _programs.GetValueOrDefault(PolicyHook.Delivery);

    public bool IsEmpty => _endpoints.Count == 0;

    public IEnumerable<GuardedEndpoint> Endpoints => _endpoints.Values.Select(static port => port.Endpoint);

    public IEnumerable<OpenConnections> Connections =>
        _endpoints.Values.Where(static port => port.Link != 0).Select(port => ConnectionsOf(port.Endpoint, port.Link));

    /// <summary>Guards an endpoint now if it is attached, and else when it is.</summary>
    public void Set(GuardedEndpoint endpoint, CompiledRules? rules)
    {
        if (_endpoints.TryGetValue(endpoint.Address, out var before) && before.Endpoint == endpoint)
        {
            return;
        }

        // A port with its name may still be that of the address's last holder.
        using Rtnetlink targetSide = Rtnetlink.Open(endpoint.Namespace);
        LinkEntry? port = targetSide.GetLinks().Where(static end => end.Kind == "veth")
            .Select(end => _links.FindLink(end.Link) is { } link && link.Link == end.Index ? link : null)
            .FirstOrDefault(link => link is not null && _addressOf(link) == endpoint.Address.ToUInt32());
        if (port is null)
        {
            _endpoints[endpoint.Address] = (endpoint, 0);
            return;
        }

        // The second pass finds the connections that were opened during the first.
        OpenConnections? open = _maps.Ports.Entries.ContainsKey(new(Scope.Namespace, port.Index)) ? null : ConnectionsOf(endpoint, port.Index);
        open?.Track();
        Attach(endpoint, port.Index);
        open?.Track();
        if (rules is not null)
        {
            ConnectionsOf(endpoint, port.Index).CloseDenied(rules);
        }
    }

    /// <summary>See <see cref="PortPolicy.BeforeUp"/>.</summary>
    public void BeforeUp(VethPair pair, LinkEntry port)
    {
        if (_endpoints.TryGetValue(pair.Address, out var known))
        {
            // Another namespace that takes over the address gets no identity until it is guarded itself.
            bool isSame = known.Endpoint.Namespace.Id == pair.Target.Id;
            Attach(isSame ? known.Endpoint : known.Endpoint with { Workload = null }, port.Index);
        }
    }

    /// <summary>Removes an endpoint's filters, also those that an earlier process attached.</summary>
    public void Remove(IPAddress address)
    {
        _endpoints.Remove(address);
        List<PortKey> ports = [.. _maps.PortsOf(Scope, address)];
        ports.ForEach(port => PolicyFilters.Remove(_links, port.Link));
        _maps.Ports.Remove(ports.Contains);
    }

    public List<Repair> Repair(bool inspectOnly)
    {
        var repairs = new List<Repair>();
        foreach ((GuardedEndpoint endpoint, int link) in _endpoints.Values.ToList())
        {
            if (link != 0 && _links.FindLink(link) is { } port
                && !PolicyFilters.Run(_links, link, _programs[PolicyHook.FromEndpoint], _programs[PolicyHook.ToEndpoint]))
            {
                repairs.Add(new Repair($"policy filter on {port.Name}", "was missing"));
                if (!inspectOnly)
                {
                    Attach(endpoint, link);
                }
            }
        }

        return repairs;
    }

    public void Dispose()
    {
        foreach (BpfProgram program in _programs.Values)
        {
            program.Dispose();
        }

        _links.Dispose();
    }

    private OpenConnections ConnectionsOf(GuardedEndpoint endpoint, int link) => new(_maps, Scope, endpoint, new(Scope.Namespace, link));

    private void Attach(GuardedEndpoint endpoint, int link)
    {
        List<PortKey> replaced = [.. _maps.PortsOf(Scope, endpoint.Address).Where(port => _links.FindLink(port.Link) is null)];
        _maps.Ports.Remove(replaced.Contains);
        _maps.Ports.Set(new PortKey(Scope.Namespace, link), new Port(
            IdOf(endpoint.Workload), Address.Of(endpoint.Address), Address.Of(endpoint.Address6 ?? endpoint.Address),
            Address.Of(Scope.IsIngress ? MeshAddress.Of(endpoint.Address) : endpoint.Address), endpoint.IsAudit ? 1 : 0));
        PolicyFilters.Set(_links, link, _programs[PolicyHook.FromEndpoint], _programs[PolicyHook.ToEndpoint]);
        _endpoints[endpoint.Address] = (endpoint, link);
    }
}
