using System.Net;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Policy;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// One VXLAN network on one host: a namespace with a bridge (<c>br0</c>) and a tunnel device (<c>vxlan0</c>) for each subnet, to which local
/// endpoints are attached and in which remote endpoints are entered. Nothing is learned and nothing is flooded over the tunnel:
/// addresses of known peers are answered locally, unknown ones not at all.
/// </summary>
/// <remarks>
/// Everything is found by its namespace path and link names, so an object opened over what an earlier process left goes on with
/// it and traffic is not interrupted. Thread-safe; calls block for microseconds to a few milliseconds. Several objects, also of several
/// processes, may have a network open with the same options: they take turns and see each other's endpoints. One of them at a time runs the
/// fast path, and only one should set the peers.
/// </remarks>
public sealed class OverlayNetwork : IDisposable
{
    /// <summary>A bridge, what hangs on it and the peers take four rounds; more differ only when somebody else changes them at the same time.</summary>
    private const int MaxRounds = 7;

    private readonly Lock _lock = new();
    private readonly Rtnetlink _links;
    private readonly NetworkLocks _locks;
    private readonly NetworkKernel _kernel;
    private readonly NetworkPeers _peers;
    private readonly NetworkEndpoints _endpoints;
    private readonly NetworkAcceleration _acceleration;

    private OverlayNetwork(OverlayNetworkOptions options, NetworkNamespace ns, Rtnetlink links, NetworkLocks locks)
    {
        (Options, Namespace, _links, _locks) = (options, ns, links, locks);
        _kernel = new NetworkKernel(options, ns, links);
        _acceleration = new NetworkAcceleration(options, ns, links, locks);
        _peers = new NetworkPeers(options, links) { Moved = _acceleration.Forget };
        _endpoints = new NetworkEndpoints(options, ns, links, _peers, _acceleration);
        try
        {
            CheckSameNetwork();
            _acceleration.RemoveAbandoned();
            Converge();
            _endpoints.Adopt();
            locks.DeclareOpen();
        }
        catch
        {
            _endpoints.Dispose();
            throw;
        }
    }

    /// <summary>Whether endpoints are kept from taking each other's addresses: false where the kernel filters no bridged frames (CONFIG_NF_TABLES_BRIDGE).</summary>
    public bool HasSenderGuard => _endpoints.HasSenderGuard;

    /// <summary>The network's own namespace; owned by this object.</summary>
    public NetworkNamespace Namespace { get; }

    /// <summary>What this network is.</summary>
    public OverlayNetworkOptions Options { get; private set; }

    /// <summary>IPv4 addresses of the endpoints on this host, also of those that an earlier process attached.</summary>
    public IReadOnlyList<IPAddress> Endpoints
    {
        get
        {
            lock (_lock)
            {
                using NetworkLocks.Turn turn = TakeTurn();
                return [.. _endpoints.Addresses.OrderBy(static address => address.ToUInt32())];
            }
        }
    }

    /// <summary>What has taken the fast path; null while the network does not use one.</summary>
    public FastPathCounts? FastPathCounts
    {
        get
        {
            lock (_lock)
            {
                return _acceleration.Counts;
            }
        }
    }

    internal bool IsDisposed { get; private set; }

    /// <summary>The MAC address that endpoints have unless told otherwise: 02:42 and the four bytes of the IPv4 address.</summary>
    public static MacAddress MacOf(IPAddress endpointIp) => endpointIp.ToMac();

    /// <summary>Makes the network on this host, or adopts what is there; a tunnel device with other settings is replaced. Of a network that cannot be made nothing is left.</summary>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    /// <exception cref="OverlayException">
    /// The VNI is in use, a new network's addresses collide with a route or an address of the host, the path holds something else, or the
    /// kernel lacks a feature; the message names it and the way out.
    /// </exception>
    public static OverlayNetwork Open(OverlayNetworkOptions options)
    {
        options.Check();
        while (true)
        {
            (NetworkNamespace ns, bool isNew) = OverlayNamespace.OpenOrCreate(options);
            if (Start(ns, (links, locks) => OpenPinned(options, ns, isNew, links, locks)) is { } network)
            {
                return network;
            }
        }
    }

    /// <summary>Removes a network that an earlier process left and to which nothing is attached any more.</summary>
    /// <param name="namespacePath">Its namespace.</param>
    /// <returns>False when it stays: an endpoint is attached, an object has it open, or the namespace is not a network's.</returns>
    /// <exception cref="LinuxException">Something other than a network namespace or an empty file is at that path.</exception>
    public static bool DeleteUnused(string namespacePath)
    {
        if (!Path.Exists(namespacePath))
        {
            return true;
        }

        // A leftover file becomes a namespace first. Only the holder of a namespace's turn may remove its pin, because another caller
        // may be making the network just now.
        using NetworkNamespace ns = NetworkNamespace.OpenOrCreate(namespacePath);
        using Rtnetlink links = Rtnetlink.Open(ns);
        using var locks = new NetworkLocks(ns);
        using NetworkLocks.Turn turn = locks.TakeTurn();
        IReadOnlyList<LinkEntry> found = links.GetLinks();
        if (locks.IsOpenElsewhere || found.Any(NetworkEndpoints.IsPort) || OverlayNamespace.IsForeign(ns, found))
        {
            return false;
        }

        OverlayNamespace.Delete(ns, links);
        return true;
    }

    /// <summary>
    /// Enters these, and only these, remote endpoints. Peers on this host (their VTEP is the local one) and outside the subnets are ignored, so that the
    /// whole network's endpoints may be passed. What does not change is not touched; the same peers again cost no system call, and as a list no allocation.
    /// </summary>
    /// <returns>Number of kernel entries that changed.</returns>
    /// <exception cref="InvalidOperationException">The network has no tunnel.</exception>
    public int SetPeers(IReadOnlyCollection<OverlayPeer> peers)
    {
        lock (_lock)
        {
            return _peers.Set(peers as IReadOnlyList<OverlayPeer> ?? [.. peers]);
        }
    }

    /// <summary>
    /// As <see cref="SetPeers"/> with the peers of before, less some and plus some; the time is that of the change, however many there are. A peer that moves is in both lists,
    /// as it was and as it is, and its entry is replaced in place. One that is not there to be removed, or is there already, is no error.
    /// </summary>
    /// <returns>Number of kernel entries that changed.</returns>
    /// <exception cref="InvalidOperationException"><see cref="SetPeers"/> has not been called: what an earlier process has entered would be lost.</exception>
    public int ChangePeers(IReadOnlyList<OverlayPeer> removed, IReadOnlyList<OverlayPeer> added)
    {
        lock (_lock)
        {
            return _peers.Change(removed, added);
        }
    }

    /// <summary>Gives a namespace an interface on the network. Idempotent; completes what an earlier process began.</summary>
    /// <param name="target">The endpoint's namespace; need not stay open.</param>
    /// <param name="interfaceName">Name of the interface there, for example <c>eth0</c>.</param>
    /// <param name="address">Its IPv4 address, inside a subnet and not used elsewhere.</param>
    /// <param name="mac">Its MAC address; null = <see cref="MacOf"/>.</param>
    /// <param name="address6">Its IPv6 address, inside <see cref="OverlayNetworkOptions.IPv6Subnet"/>; null = none.</param>
    /// <exception cref="ArgumentException">
    /// An address is outside the network, or is its gateway's, its own or its broadcast address.
    /// </exception>
    /// <exception cref="OverlayException">
    /// The target has another interface of that name, or another endpoint of this host has one of the addresses. The call first waits two
    /// seconds for that one to vanish, as it does soon after its namespace was deleted.
    /// </exception>
    public void AttachEndpoint(
        NetworkNamespace target, string interfaceName, IPAddress address, MacAddress? mac = null, IPAddress? address6 = null) =>
        Attach(() => _endpoints.PairOf(target, interfaceName, address, mac, address6));

    /// <summary>
    /// As <see cref="AttachEndpoint"/>, for a host with <see cref="Mesh.RoutingMeshOptions.IsolatesIngress"/>: its interface gets neither
    /// the address nor a route, and the network answers ARP in its place.
    /// </summary>
    /// <exception cref="InvalidOperationException">The network is without <see cref="OverlayNetworkOptions.IsIngress"/>.</exception>
    public void AttachHost(NetworkNamespace host, string interfaceName, IPAddress address) =>
        Attach(() => HostPair(host, interfaceName, address));

    /// <summary>As <see cref="RepairEndpoint"/>, for what <see cref="AttachHost"/> made.</summary>
    public IReadOnlyList<Repair> RepairHost(NetworkNamespace host, string interfaceName, IPAddress address, bool inspectOnly = false)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            return _endpoints.Repair(HostPair(host, interfaceName, address) with { IsInspection = inspectOnly });
        }
    }

    /// <summary>
    /// Changes <see cref="OverlayNetworkOptions.Mtu"/> in place, for bridges, tunnels and ports. The interface of an endpoint follows when
    /// it is attached again.
    /// </summary>
    /// <exception cref="ArgumentException">It is out of range.</exception>
    public void SetMtu(int mtu)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            OverlayNetworkOptions changed = Options with { Mtu = mtu };
            changed.Check();
            (Options, _endpoints.Mtu) = (changed, mtu);
            Converge();
        }
    }

    /// <summary>
    /// Lets the network's traffic take a fast path from now on, or with null the kernel's again; neither interrupts it. Endpoints that
    /// an earlier process attached take part once they are attached again. Disposing this object ends it.
    /// </summary>
    /// <remarks>Never for an encrypted network: the fast path does not pass IPsec.</remarks>
    /// <exception cref="ArgumentException">The network has no tunnel, or another tunnel end or port than the fast path.</exception>
    /// <exception cref="OverlayException">
    /// Another object runs the network's fast path. Or the kernel refuses: traffic takes its path, and <see cref="Repair"/> tries again.
    /// </exception>
    public void UseFastPath(FastPath? path)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            _acceleration.Use(path);
        }
    }

    /// <summary>
    /// Declares that an attached endpoint only has sockets, and routes no packet that it receives. The fast path decapsulates only for such
    /// endpoints: a large buffer stays marked as a tunnel's, and could not be segmented on its way out again.
    /// </summary>
    public void DeclareNoForwarding(IPAddress address)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            _acceleration.DeclareNoForwarding(address);
        }
    }

    /// <summary>Removes an endpoint's interface. One that is gone already (with its namespace) is no error.</summary>
    public void DetachEndpoint(IPAddress address)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            _endpoints.Detach(address);
        }
    }

    /// <summary>
    /// Compares the kernel with what is wanted: settings, links, addresses, neighbours and forwarding entries; puts differences right and verifies that they are.
    /// </summary>
    /// <returns>What was different; of peers nothing before the first <see cref="SetPeers"/>.</returns>
    /// <exception cref="OverlayException">Something does not take what is wanted.</exception>
    public IReadOnlyList<Repair> Repair()
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            return [.. Converge(), .. _endpoints.RepairGuard(inspectOnly: false), .. _acceleration.Repair(inspectOnly: false)];
        }
    }

    /// <summary>As <see cref="Repair"/>, but changes nothing.</summary>
    public IReadOnlyList<Repair> Inspect()
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            List<Repair> found = [.. Plan().Select(static change => change.Repair)];
            _peers.Apply(found, inspectOnly: true);
            return [.. found, .. _endpoints.RepairGuard(inspectOnly: true), .. _acceleration.Repair(inspectOnly: true)];
        }
    }

    /// <summary>
    /// Compares both ends of an endpoint's interface with what is wanted and puts differences right, a missing pair included; drops what the endpoint still
    /// believes of peers and is wrong. What the target has beside is left alone.
    /// </summary>
    /// <param name="target">As for <see cref="AttachEndpoint"/>, like the others.</param>
    /// <param name="interfaceName">Name of the interface.</param>
    /// <param name="address">Its IPv4 address.</param>
    /// <param name="mac">Its MAC address.</param>
    /// <param name="address6">Its IPv6 address.</param>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> RepairEndpoint(
        NetworkNamespace target, string interfaceName, IPAddress address, MacAddress? mac = null, IPAddress? address6 = null, bool inspectOnly = false)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            return _endpoints.Repair(_endpoints.PairOf(target, interfaceName, address, mac, address6) with { IsInspection = inspectOnly });
        }
    }

    /// <summary>
    /// Drops the endpoints whose interfaces are gone with their namespaces: their addresses may be a remote endpoint's now.
    /// </summary>
    /// <returns>Number of endpoints dropped.</returns>
    public int DropLostEndpoints()
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            return _endpoints.Reload();
        }
    }

    /// <summary>Removes the network from this host, endpoints' interfaces included, and disposes this object.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _acceleration.Dispose();
            using (_locks.TakeTurn())
            {
                OverlayNamespace.Delete(Namespace, _links);
            }

            Dispose();
        }
    }

    /// <summary>Closes the descriptors; the network stays and works.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            IsDisposed = true;
            _acceleration.Dispose();
            _endpoints.Dispose();
            _locks.Dispose();
            _links.Dispose();
            Namespace.Dispose();
        }
    }

    /// <inheritdoc cref="NetworkPeers.HostOf"/>
    internal IPAddress? HostOf(IPAddress address)
    {
        lock (_lock)
        {
            return _peers.HostOf(address);
        }
    }

    /// <summary>Lends the network's parts to a <see cref="Paths.PathWatch"/>. Nothing changes or repairs them meanwhile.</summary>
    internal void UseFirstSubnet(Action<Rtnetlink, PeerClaims, NetworkEndpoints> use)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(IsDisposed, this);
            use(_links, _peers.OfFirstSubnet, _endpoints);
        }
    }

    /// <summary>Tells the network that a policy guards its ports, or with null that none does any more.</summary>
    internal void UsePolicy(PortPolicy? policy)
    {
        lock (_lock)
        {
            if (!IsDisposed)
            {
                using NetworkLocks.Turn turn = TakeTurn();
                _acceleration.UsePolicy(policy?.Delivery);
                _endpoints.Policy = policy;
            }
        }
    }

    /// <inheritdoc cref="EchoFilters.Set"/>
    internal void SetEcho(NetworkNamespace target, IPAddress address, BpfProgram? program)
    {
        lock (_lock)
        {
            if (!IsDisposed)
            {
                using NetworkLocks.Turn turn = TakeTurn();
                _endpoints.Echo.Set(_endpoints.PairOf(target, "", address, null, null), program);
            }
        }
    }

    /// <inheritdoc cref="EchoFilters.Release"/>
    internal void ReleaseEcho(NetworkNamespace target, IPAddress address)
    {
        lock (_lock)
        {
            _endpoints.Echo.Release(target, address);
        }
    }

    /// <summary>A network in a namespace without a pin, which ends with this object.</summary>
    internal static OverlayNetwork OpenUnpinned(OverlayNetworkOptions options)
    {
        NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        return Start(ns, (links, locks) => new OverlayNetwork(options, ns, links, locks))!;
    }

    /// <summary>Opens what a network needs in its namespace. That and the namespace are closed unless a network comes of it.</summary>
    private static OverlayNetwork? Start(NetworkNamespace ns, Func<Rtnetlink, NetworkLocks, OverlayNetwork?> open)
    {
        Rtnetlink? links = null;
        NetworkLocks? locks = null;
        OverlayNetwork? network = null;
        try
        {
            return network = open(links = Rtnetlink.Open(ns), locks = new NetworkLocks(ns));
        }
        finally
        {
            if (network is null)
            {
                locks?.Dispose();
                links?.Dispose();
                ns.Dispose();
            }
        }
    }

    /// <summary>Null when another caller has removed the namespace while this one waited for its turn.</summary>
    private static OverlayNetwork? OpenPinned(
        OverlayNetworkOptions options, NetworkNamespace ns, bool isNew, Rtnetlink links, NetworkLocks locks)
    {
        using NetworkLocks.Turn turn = locks.TakeTurn();
        if (!OverlayNamespace.IsPinned(ns))
        {
            return null;
        }

        IReadOnlyList<LinkEntry> found = links.GetLinks();
        if (ns.Id == options.HostNamespace?.Id || OverlayNamespace.IsForeign(ns, found))
        {
            throw new OverlayException(
                $"{ns.Path} is the namespace of a host or a container: give network {options.Id} a NamespacePath of its own.");
        }

        try
        {
            return new OverlayNetwork(options, ns, links, locks);
        }
        catch (Exception e)
        {
            // A concurrent caller may have had the first turn.
            if (isNew && !found.Any(OverlayNamespace.IsOurs))
            {
                OverlayNamespace.Delete(ns, links);
            }

            KernelSupport.ThrowIfExplained($"Network {options.Id} cannot be made", e);
            throw;
        }
    }

    /// <summary>Refuses to rebuild a network that is in use with other options.</summary>
    private void CheckSameNetwork()
    {
        string? difference = _links.GetLinks().FirstOrDefault(_endpoints.IsOutside) is { } port
            ? $"its endpoint {port.Alias ?? port.Name} is outside of {Options.Subnet}"
            : !_locks.IsOpenElsewhere ? null
            : Plan().Find(static change => change is NetworkChange.DeleteLink or NetworkChange.Address { Add: false }
                or NetworkChange.Link { Mtu: not null } or NetworkChange.Sysctl { Name: "net.ipv4.ip_forward" })?.Repair.ToString();
        if (difference is not null)
        {
            throw new OverlayException($"The network at {Namespace.Path} is in use with other options ({difference}): "
                + $"use the same ones, or give network {Options.Id} another NamespacePath.");
        }
    }

    /// <summary>Waits until no other object works on the network, and adopts what they have changed.</summary>
    private NetworkLocks.Turn TakeTurn()
    {
        NetworkLocks.Turn turn = _locks.TakeTurn();
        try
        {
            _endpoints.CatchUp();
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    private void Attach(Func<VethPair> pair)
    {
        lock (_lock)
        {
            using NetworkLocks.Turn turn = TakeTurn();
            try
            {
                _endpoints.Attach(pair());
            }
            catch (NetlinkException e)
            {
                KernelSupport.ThrowIfExplained($"An endpoint of network {Options.Id} cannot be made", e);
                throw;
            }
        }
    }

    private VethPair HostPair(NetworkNamespace host, string interfaceName, IPAddress address) => Options.IsIngress
        ? _endpoints.PairOf(host, interfaceName, address, null, null) with { IsUnnumbered = true, Routes = [] }
        : throw new InvalidOperationException($"A host cannot be attached to network {Options.Id}: open it with IsIngress.");

    private List<NetworkChange> Plan()
    {
        var wanted = new WantedNetwork(Options) { Ports = _endpoints.Ports() };
        return NetworkPlanner.Plan(wanted, _kernel.Observe(wanted));
    }

    /// <summary>Observes, plans and applies until nothing differs: the links, and when they are as wanted, the peers on them.</summary>
    /// <returns>What was different.</returns>
    private List<Repair> Converge()
    {
        var repairs = new List<Repair>();
        for (int round = 0; ; round++)
        {
            List<NetworkChange> changes = Plan();
            List<Repair> found = [.. changes.Select(static change => change.Repair)];
            if (changes.Count > 0)
            {
                _peers.Doubt();
                _kernel.Apply(changes);
            }
            else if (_peers.Apply(found) == 0)
            {
                return repairs;
            }

            if (round == MaxRounds)
            {
                throw new OverlayException($"The network {Options.Id} does not become what is wanted: {found[0]}; does somebody else change it?");
            }

            repairs.AddRange(found);
        }
    }
}
