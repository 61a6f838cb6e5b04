using System.Net;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;
using static SwarmNet.Overlay.Policy.PolicyMaps;

namespace SwarmNet.Overlay.Policy;

/// <summary>
/// Decides who may connect to whom on a host's overlay networks, and where endpoints may connect through its gateway. One per host.
/// </summary>
/// <remarks>
/// <para>BPF programs run on the host's side of each guarded endpoint, so nothing in its namespace can turn them off. Both the client's
/// and the server's host decide, and a guarded endpoint can send only from its own addresses. So guard every endpoint of a network.</para>
/// <para>The policy stays in force when this process ends, and the next one adopts it. Make the calls that name a network or a gateway
/// one at a time; all else is thread-safe. Failures are <see cref="OverlayException"/>s. It needs Linux 5.14.</para>
/// </remarks>
public sealed class NetworkPolicy : IDisposable
{
    // Networks call back with their own lock held, so they are never called with this one.
    private readonly Lock _lock = new();
    private readonly string _folder;
    private readonly PolicyMaps _maps;
    private readonly Dictionary<object, GuardedPorts> _scopes = [];

    // Null until this process has set the workloads.
    private CompiledRules? _rules;

    private NetworkPolicy(string folder) => (_folder, _maps) = (folder, new PolicyMaps(folder));

    /// <summary>Workloads fit if their <see cref="Workload.CountEntries"/> add up to no more than this.</summary>
    public static int Capacity => MaxRules / 2;

    /// <summary>Whether any endpoint is guarded, also by an earlier process.</summary>
    public bool HasGuards => Locked(() => _maps.Ports.Entries.Count > 0);

    /// <summary>Makes the tables, which take about 25 MiB of kernel memory, or adopts those of an earlier process.</summary>
    /// <param name="folder">Where a BPF file system is mounted to keep them.</param>
    public static NetworkPolicy Open(string folder) => Explained(() => new NetworkPolicy(folder));

    /// <summary>
    /// Puts these workloads, and no others, in force. Name every workload that has an address on a guarded network. The packets of a
    /// connection that is no longer allowed stop within 250 ms; see also <see cref="CloseDenied"/>.
    /// </summary>
    /// <returns>The number of kernel entries that changed.</returns>
    /// <exception cref="ArgumentException">
    /// Two have one name, a range of ports is impossible, or there are too many rules, and nothing has changed. Or the workloads are in
    /// force, but an endpoint that was guarded before has a misspelt one.
    /// </exception>
    public int SetWorkloads(IEnumerable<Workload> workloads) =>
        SetWorkloads(workloads, new Dictionary<string, IReadOnlyList<AcceptRule>>());

    /// <inheritdoc cref="SetWorkloads(IEnumerable{Workload})"/>
    /// <param name="workloads">The workloads.</param>
    /// <param name="networkClients">
    /// By a network's id, the clients that every endpoint accepts on it, beside those of its own rules. A list takes as many entries as
    /// it would in a workload. An ingress network has none.
    /// </param>
    public int SetWorkloads(IEnumerable<Workload> workloads, IReadOnlyDictionary<string, IReadOnlyList<AcceptRule>> networkClients)
    {
        var rules = new CompiledRules(workloads, networkClients);
        return Locked(() =>
        {
            // In this order, whatever both the old and the new rules allow or deny stays so at every step. An exception is longer than
            // the prefix around it, so it comes before that and goes after it.
            int changes =
                _maps.Rules.Set(rules.Rules) + _maps.Prefixes.Set(rules.Prefixes.OrderByDescending(static entry => entry.Key.Bits))
                + _maps.Subjects.Set(rules.Subjects) + _maps.Subjects.Remove(key => !rules.Subjects.ContainsKey(key))
                + _maps.Prefixes.Remove([.. _maps.Prefixes.Entries.Keys.Except(rules.Prefixes.Keys).OrderBy(static key => key.Bits)])
                + _maps.Rules.Remove(key => !rules.Rules.ContainsKey(key));
            (CompiledRules? before, _rules) = (_rules, rules);

            // The endpoints of a workload that is dropped may be released later.
            foreach (GuardedEndpoint endpoint in _scopes.Values.SelectMany(static ports => ports.Endpoints)
                .Where(endpoint => !endpoint.MayBeUnlisted && before?.Workloads.ContainsKey(IdOf(endpoint.Workload)) != true))
            {
                WorkloadSpelling.Check(endpoint, rules);
            }

            return changes;
        });
    }

    /// <summary>Says which workload has each address of a network, on all hosts. Only differences are written.</summary>
    /// <param name="networkId">Its <see cref="OverlayNetworkOptions.Id"/>.</param>
    /// <param name="isolation">For its workloads without <see cref="Workload.Accept"/>. An ingress network ignores it.</param>
    /// <param name="peers">Workloads' names by IPv4 and IPv6 address.</param>
    /// <returns>The number of kernel entries that changed.</returns>
    public int SetNetwork(string networkId, PolicyMode isolation, IReadOnlyDictionary<IPAddress, string> peers)
    {
        long network = IdOf(networkId);
        Dictionary<string, long> ids = peers.Values.Distinct().ToDictionary(name => name, IdOf);
        Dictionary<PeerKey, long> wanted = peers.ToDictionary(peer => new PeerKey(network, Address.Of(peer.Key)), peer => ids[peer.Value]);
        return Locked(() => _maps.Peers.Remove(key => key.Network == network && !wanted.ContainsKey(key)) + _maps.Peers.Set(wanted)
            + (isolation == PolicyMode.Allow ? _maps.Networks.Remove(network.Equals) : _maps.Networks.Set(network, (long)isolation)));
    }

    /// <summary>Forgets the addresses and the isolation of all other networks, also those that an earlier process set.</summary>
    public void KeepNetworks(IEnumerable<string> networkIds)
    {
        HashSet<long> kept = [.. networkIds.Select(IdOf)];
        Locked(() => _maps.Networks.Remove(key => !kept.Contains(key)) + _maps.Peers.Remove(key => !kept.Contains(key.Network)));
    }

    /// <summary>
    /// Guards an endpoint of a network. Called before the endpoint is attached, it holds from the first packet. Otherwise the allowed
    /// connections go on. An interface that is made anew through the same network object is guarded too. Idempotent.
    /// </summary>
    /// <exception cref="ArgumentException">Its workload is not set, and has nearly the name of one with rules.</exception>
    public void Guard(OverlayNetwork network, GuardedEndpoint endpoint)
    {
        if (network.Options.IsIngress && !network.HasSenderGuard)
        {
            throw new OverlayException("A policy on an ingress network needs a kernel with CONFIG_NF_TABLES_BRIDGE.");
        }

        Guard(Owner.Of(network), endpoint);
    }

    /// <summary>Limits what an attached namespace sends through a gateway to its workload's <see cref="Workload.Egress"/>.</summary>
    /// <exception cref="ArgumentException">Its workload is not set, and has nearly the name of one with rules.</exception>
    public void Guard(HostGateway gateway, GuardedEndpoint endpoint) => Guard(Owner.Of(gateway), endpoint);

    /// <summary>How an endpoint is guarded, also by an earlier process. <see cref="PolicyMode.Allow"/> means that it is not.</summary>
    public PolicyMode GetGuard(OverlayNetwork network, IPAddress address) => GetGuard(Owner.Of(network), address);

    /// <inheritdoc cref="GetGuard(OverlayNetwork, IPAddress)"/>
    public PolicyMode GetGuard(HostGateway gateway, IPAddress address) => GetGuard(Owner.Of(gateway), address);

    /// <summary>Stops guarding an endpoint. Call it after an endpoint was detached, too. One that is not guarded is no error.</summary>
    public void Release(OverlayNetwork network, IPAddress address) => Release(Owner.Of(network), address);

    /// <inheritdoc cref="Release(OverlayNetwork, IPAddress)"/>
    public void Release(HostGateway gateway, IPAddress address) => Release(Owner.Of(gateway), address);

    /// <summary>Aborts the guarded endpoints' TCP connections that are denied now. It takes a few milliseconds for each endpoint.</summary>
    public void CloseDenied() => Locked(() =>
    {
        foreach (OpenConnections open in _rules is null ? [] : _scopes.Values.SelectMany(static ports => ports.Connections))
        {
            open.CloseDenied(_rules!);
        }

        return 0;
    });

    /// <summary>What was denied since the tables were made. The kernel keeps the 4,096 kinds that occurred last.</summary>
    public IReadOnlyList<PolicyDenial> GetDenials() => Locked(() => _maps.Denials.ToList().ConvertAll(entry => new PolicyDenial(
        _rules?.Workloads.GetValueOrDefault(entry.Key.Client)?.Name, _rules?.Workloads.GetValueOrDefault(entry.Key.Server)?.Name,
        entry.Key.Server == Outside ? entry.Key.Address.ToIPAddress() : null, (byte)entry.Key.Protocol, entry.Key.Port,
        entry.Key.Verdict == (uint)PolicyMode.Audit, entry.Value)));

    /// <summary>Counts the ends of TCP connections and the other flows that are tracked. It reads both tables whole.</summary>
    public (FlowTableUsage Tcp, FlowTableUsage Other) GetFlowUsage() => Locked(() =>
    {
        long oldest = (Environment.TickCount64 * 1_000_000) - IdleTimeout;
        int connections = _maps.Connections.ToList().Count(flow => _maps.Ports.Entries.ContainsKey(flow.Key.Port));
        int others = _maps.OtherFlows.ToList().Count(flow =>
            flow.Value.Closed == 0 && flow.Value.LeaseEnd > oldest && _maps.Ports.Entries.ContainsKey(flow.Key.Port));
        return (new FlowTableUsage(connections, MaxConnections), new FlowTableUsage(others, MaxOtherFlows));
    });

    /// <summary>Compares the tables and the filters with what is wanted, and puts differences right.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => Locked<IReadOnlyList<Repair>>(() =>
    [
        .. _maps.Rules.Repair("rules", inspectOnly), .. _maps.Prefixes.Repair("prefixes", inspectOnly),
        .. _maps.Subjects.Repair("workloads", inspectOnly), .. _maps.Peers.Repair("addresses", inspectOnly),
        .. _maps.Networks.Repair("networks", inspectOnly), .. _maps.Ports.Repair("ports", inspectOnly),
        .. _scopes.Values.SelectMany(ports => ports.Repair(inspectOnly)),
    ]);

    /// <summary>Removes the tables and disposes this object. Release or detach the endpoints first, or their policy stays as it is.</summary>
    public void Delete()
    {
        Dispose();
        BpfFileSystem.Delete(_folder);
    }

    /// <summary>Closes the descriptors; the policy stays in force. The networks refuse to make a guarded interface anew from now on.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _scopes.Values.ToList().ForEach(static ports => ports.Dispose());
            _maps.Dispose();
        }
    }

    private static T Explained<T>(Func<T> step)
    {
        try
        {
            return step();
        }
        catch (Exception e) when (e is BpfException or NetlinkException or LinuxException)
        {
            throw new OverlayException($"The kernel refuses the network policy: {e.Message}", e);
        }
    }

    private T Locked<T>(Func<T> step)
    {
        lock (_lock)
        {
            return Explained(step);
        }
    }

    private PolicyMode GetGuard(Owner owner, IPAddress address) => Locked(() => _maps.PortsOf(owner.Scope(), address)
        .Select(port => _maps.Ports.Entries[port].IsAudit != 0 ? PolicyMode.Audit : PolicyMode.Deny).DefaultIfEmpty().Max());

    private void Guard(Owner owner, GuardedEndpoint endpoint)
    {
        WorkloadSpelling.Check(endpoint, Locked(() => _rules));
        GuardedPorts ports = PortsOf(owner);
        Locked(() =>
        {
            ports.Set(endpoint, _rules);
            return 0;
        });
    }

    private void Release(Owner owner, IPAddress address)
    {
        if (Locked(() => _scopes.ContainsKey(owner.Key) || (!owner.IsClosed() && GetGuard(owner, address) != PolicyMode.Allow)))
        {
            GuardedPorts ports = PortsOf(owner);
            if (Locked(() =>
            {
                ports.Remove(address);
                return ports.IsEmpty && _scopes.Remove(owner.Key);
            }))
            {
                using (ports)
                {
                    owner.Use(null);
                }
            }
        }
    }

    /// <summary>The fast path learns of the policy before the first filter is attached, since it would bypass that.</summary>
    private GuardedPorts PortsOf(Owner owner)
    {
        if (Locked(() => _scopes.GetValueOrDefault(owner.Key)) is { } known)
        {
            return known;
        }

        GuardedPorts ports = Locked(() => new GuardedPorts(_maps, owner.Scope(), owner.Namespace, owner.AddressOf));
        try
        {
            owner.Use(new PortPolicy((pair, port) => Locked(() =>
            {
                ports.BeforeUp(pair, port);
                return 0;
            }), ports.Delivery));
        }
        catch
        {
            ports.Dispose();
            throw;
        }

        return Locked(() => _scopes[owner.Key] = ports);
    }

    /// <summary>A network or a gateway. A network may be closed by the time its last endpoint is released.</summary>
    private sealed record Owner(
        object Key, NetworkNamespace? Namespace, Func<PolicyScope> Scope, Func<LinkEntry, uint?> AddressOf, Action<PortPolicy?> Use,
        Func<bool> IsClosed)
    {
        public static Owner Of(OverlayNetwork network) => new(
            network, network.Namespace, () => new((uint)network.Namespace.Cookie, IdOf(network.Options.Id), network.Options.IsIngress),
            NetworkEndpoints.AddressOf, network.UsePolicy, () => network.IsDisposed);

        public static Owner Of(HostGateway gateway) => new(
            gateway, gateway.Namespace, () => new((uint)gateway.NamespaceCookie, 0, IsIngress: false), HostGateway.AddressOf,
            policy => gateway.Policy = policy, static () => false);
    }
}
