using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Policy;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// The way out for namespaces that otherwise see overlay networks only: each gets an interface to the host with the default
/// route, and the host translates the source to its own address. Attached namespaces do not see each other over it, unless they are open.
/// </summary>
/// <remarks>
/// Every namespace has a link of its own to the host, which routes; there is no bridge between them, because frames that are
/// bridged are translated or not depending on a setting of the whole host (bridge-nf-call-iptables). Addresses are handed out
/// here; who has which is read from the links, so that a restarted process knows. They vanish with their namespaces. Turns on
/// IPv4 forwarding. Thread-safe.
/// </remarks>
public sealed class HostGateway : IDisposable
{
    /// <summary>Name of the nf_tables tables (families ip and ip6). Only these are ever touched.</summary>
    public const string TableName = "swarmnet_gateway";

    /// <summary>The host's interfaces to attached namespaces have names that begin with this.</summary>
    public const string PortPrefix = "swgw";

    /// <summary>Of open namespaces, which see each other.</summary>
    internal const string OpenPrefix = PortPrefix + "o";

    private readonly HostGatewayOptions _options;
    private readonly Lock _lock = new();
    private readonly Rtnetlink _links;
    private readonly NfTablesSocket _netfilter;
    private readonly GatewayLink _link;
    private readonly ManagedNfTable _table;
    private readonly GatewayIPv6? _ipv6;
    private readonly GatewayTable6 _table6;
    private uint _lastAddress; // freed addresses rest: the next one is searched behind it

    private HostGateway(HostGatewayOptions options, Rtnetlink links, NfTablesSocket netfilter)
    {
        _options = options;
        _links = links;
        _netfilter = netfilter;
        _link = new GatewayLink(options, links);
        Bridges = new HostBridges(options, links, _lock, WriteTables);
        _table = new ManagedNfTable(netfilter, GatewayRules.Table, () => GatewayRules.Define(Subnet, Bridges.All));
        _link.Repair();
        _ipv6 = options.IPv6Subnet is { } subnet ? new GatewayIPv6(options.Namespace, subnet, Subnet, links) : null;
        _table6 = new GatewayTable6(netfilter, options.IPv6Subnet, Bridges);
        bool hadRules = _table.Exists;
        WriteTables();
        FollowHostRules();
        if (!hadRules)
        {
            ForgetUntranslated();
        }
    }

    /// <summary>Addresses of the gateway and of what is attached.</summary>
    public IPv4Prefix Subnet => _link.Subnet;

    /// <summary>The gateway's address: the default route of what is attached, and the host as seen from there.</summary>
    public IPAddress Gateway => Subnet.First;

    /// <summary>Further networks of the host, which get their egress and their isolation from this gateway's rules.</summary>
    public HostBridges Bridges { get; }

    /// <summary>The host's; null for that of this process.</summary>
    internal NetworkNamespace? Namespace => _options.Namespace;

    internal ulong NamespaceCookie
    {
        get
        {
            using NetworkNamespace? current = Namespace is null ? NetworkNamespace.OpenCurrent() : null;
            return (Namespace ?? current!).Cookie;
        }
    }

    internal PortPolicy? Policy { get; set; }

    private IPNetwork[] Subnets => [new(Subnet.Network, Subnet.Length), .. _options.IPv6Subnet is { } subnet ? [subnet] : (IPNetwork[])[]];

    /// <summary>Makes the gateway, or adopts one that an earlier process made.</summary>
    /// <exception cref="OverlayException">A link of that name exists that is not ours, or no subnet is free.</exception>
    public static HostGateway Open(HostGatewayOptions options)
    {
        if (options.Name.Length is 0 or > 15)
        {
            throw new ArgumentException($"The link name \"{options.Name}\" must have 1 to 15 characters.", nameof(options));
        }

        Rtnetlink links = Rtnetlink.Open(options.Namespace);
        NfTablesSocket? netfilter = null;
        try
        {
            netfilter = NfTablesSocket.Open(options.Namespace);
            return new HostGateway(options, links, netfilter);
        }
        catch (Exception e)
        {
            netfilter?.Dispose();
            links.Dispose();
            KernelSupport.ThrowIfExplained($"The gateway {options.Name} cannot be made", e);
            throw;
        }
    }

    /// <summary>
    /// Gives a namespace an interface to the host and the default route over it. Idempotent: a namespace that is attached by
    /// that interface keeps its address.
    /// </summary>
    /// <param name="target">The namespace; need not stay open.</param>
    /// <param name="interfaceName">Name of the interface there, for example <c>eth1</c>.</param>
    /// <param name="isOpen">It and other open ones reach each other by their addresses.</param>
    /// <param name="mac">Its MAC address; null for one that follows from its address.</param>
    /// <returns>The interface's address.</returns>
    public IPAddress Attach(NetworkNamespace target, string interfaceName, bool isOpen = false, MacAddress? mac = null) =>
        Attach(target, new GatewayEnd(interfaceName) { IsOpen = isOpen, Mac = mac });

    /// <summary>Attaches an open namespace with an IPv6 address and default route too. The host then forwards IPv6.</summary>
    /// <returns>The interface's IPv4 address; see <see cref="IPv6Of"/> for the other.</returns>
    /// <exception cref="InvalidOperationException">The gateway has no <see cref="HostGatewayOptions.IPv6Subnet"/>.</exception>
    public IPAddress AttachDualStack(NetworkNamespace target, string interfaceName, MacAddress? mac = null) =>
        Attach(target, new GatewayEnd(interfaceName) { IsOpen = true, Mac = mac, HasIPv6 = true });

    /// <summary>Gives a namespace an interface to the host and the default route over it, or adopts the one that it has.</summary>
    /// <returns>The interface's IPv4 address.</returns>
    /// <exception cref="InvalidOperationException">The end asks for IPv6, and the gateway has no IPv6 subnet.</exception>
    public IPAddress Attach(NetworkNamespace target, GatewayEnd end)
    {
        if (end.HasIPv6 == true && _ipv6 is null)
        {
            throw new InvalidOperationException("The gateway has no IPv6 subnet.");
        }

        lock (_lock)
        {
            using Rtnetlink targetSide = Rtnetlink.Open(target);
            IReadOnlyList<LinkEntry> links = _links.GetLinks();
            LinkEntry? present = targetSide.FindLink(end.InterfaceName);
            IPAddress address = FindAddress(links, present) ?? Allocate(links);
            bool isEgressOnly =
                end.HasIPv6 is null && (_options.HasIPv6Egress || end.WantsIPv6Egress) && IPv6Settings.IsOn(target, "lo");
            GatewayIPv6? ipv6 = isEgressOnly || end.HasIPv6 == true ? _ipv6 : null;
            if (ipv6 is not null)
            {
                _table6.UseSubnet();
            }

            VethPair pair = PairOf(target, end with { OwnsRoutes = end.OwnsRoutes && present is { IsUp: true } }, address) with
            {
                PortHasIPv6 = ipv6 is not null,
            };
            _ipv6?.Detach(address); // an earlier holder of the address may have gone with its namespace
            pair.Ensure(_links, targetSide);
            AddHostRoute(address, end.IsOpen);
            AddGatewayNeighbour(pair, targetSide);
            ipv6?.Attach(pair, targetSide, isEgressOnly);
            return address;
        }
    }

    /// <summary>Whether a link of the host is a gateway's port, one of its <see cref="Bridges"/>, or a port of those.</summary>
    public static bool LeadsToContainers(LinkEntry link) =>
        link.Name.StartsWith(PortPrefix, StringComparison.Ordinal) || HostBridges.IsBridge(link);

    /// <summary>Whether a link of the host is the port of an attached namespace.</summary>
    public static bool IsPort(LinkEntry link) => AddressOf(link) is not null;

    /// <summary>Whether a namespace has an interface on a gateway. Only the host is asked, because the namespace may forge links.</summary>
    /// <param name="target">The namespace.</param>
    /// <param name="host">The gateway's namespace; null for that of this process.</param>
    public static bool IsAttached(NetworkNamespace target, NetworkNamespace? host = null)
    {
        using var hostSide = Rtnetlink.Open(host);

        // The kernel numbers the namespaces of peers when it first lists their links.
        IReadOnlyList<LinkEntry> links = hostSide.GetLinks();
        return hostSide.GetNamespaceId(target) is { } id && links.Any(link => IsPort(link) && link.LinkNamespaceId == id);
    }

    /// <summary>The IPv6 address that goes with an address of <see cref="Subnet"/>; null if the gateway has no IPv6.</summary>
    public IPAddress? IPv6Of(IPAddress address) => _ipv6?.AddressOf(address);

    /// <summary>
    /// Forwards these ports of the host's IPv6 addresses, and no others. Only single ports on all addresses count, whose one backend
    /// was attached by <see cref="AttachDualStack"/>, or has IPv6 on one of the <see cref="Bridges"/>.
    /// </summary>
    public void SetIPv6Ports(IEnumerable<PublishedPort> ports)
    {
        lock (_lock)
        {
            _table6.SetPorts(ports, backend => _ipv6?.TargetOf(backend) ?? Bridges.IPv6Of(backend));
        }
    }

    /// <summary>Removes the interface with this address. One that is gone already (with its namespace) is no error.</summary>
    public void Detach(IPAddress address)
    {
        lock (_lock)
        {
            if ((_links.FindLink(PortOf(address, isOpen: true)) ?? _links.FindLink(PortOf(address, isOpen: false))) is { } port)
            {
                QuickDeletion.Run(_options.Namespace, _links, port);
            }

            _ipv6?.Detach(address);
        }
    }

    /// <summary>Addresses of all that is attached, also by earlier processes.</summary>
    public IReadOnlyList<IPAddress> GetAttached()
    {
        lock (_lock)
        {
            return [.. Addresses(_links.GetLinks()).Select(static address => address.ToIPAddress())];
        }
    }

    /// <summary>Compares link, address, forwarding and rules with what is wanted, and puts differences right.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            // That the host has other rules than before is no repair.
            if (!inspectOnly)
            {
                FollowHostRules();
            }

            List<Repair> repairs =
            [
                .. _link.Repair(inspectOnly), .. _table.Repair(inspectOnly), .. _table6.Repair(inspectOnly),
                .. Bridges.Repair(inspectOnly),
            ];
            if (repairs.Count > 0 && !inspectOnly)
            {
                ForgetUntranslated();
            }

            return repairs;
        }
    }

    /// <summary>Compares what <c>Attach</c> made for a namespace with what is wanted, and puts differences right, a missing interface included.</summary>
    /// <param name="target">The namespace.</param>
    /// <param name="interfaceName">Name of the interface there.</param>
    /// <param name="address">The address that it got.</param>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <param name="isOpen">As it was attached.</param>
    /// <returns>What was different.</returns>
    /// <exception cref="OverlayException">Another namespace has the address.</exception>
    public IReadOnlyList<Repair> RepairAttached(
        NetworkNamespace target, string interfaceName, IPAddress address, bool inspectOnly = false, bool isOpen = false) =>
        RepairAttached(target, new GatewayEnd(interfaceName) { IsOpen = isOpen }, address, inspectOnly);

    /// <summary>Compares an attached end with what is wanted, and repairs it unless <paramref name="inspectOnly"/> is set.</summary>
    /// <returns>What was different.</returns>
    /// <exception cref="OverlayException">Another namespace has the address.</exception>
    public IReadOnlyList<Repair> RepairAttached(NetworkNamespace target, GatewayEnd end, IPAddress address, bool inspectOnly)
    {
        lock (_lock)
        {
            var repairs = new List<Repair>();
            using Rtnetlink targetSide = Rtnetlink.Open(target);
            bool hasIPv6 = _ipv6?.RouteOf(address) is not null;
            VethPair pair = PairOf(target, end, address) with { IsInspection = inspectOnly, PortHasIPv6 = hasIPv6 };
            if (!inspectOnly && pair.FindEnd(_links, targetSide) is null && VethPair.IsInUse(_links, pair.PortName))
            {
                throw new OverlayException($"The gateway address {address} is another namespace's now: attach {target.Path} again.");
            }

            pair.Ensure(_links, targetSide, repairs);
            string port = pair.PortName;
            if (_links.FindLink(port) is not { } link || !_links.GetRoutes().Any(route => route.Link == link.Index && route.Destination.Equals(new IPNetwork(address, 32))))
            {
                repairs.Add(new Repair($"route {address}/32 dev {port}", "was missing"));
            }

            if (!inspectOnly && repairs.Count > 0)
            {
                AddHostRoute(address, end.IsOpen);
                AddGatewayNeighbour(pair, targetSide);
                (hasIPv6 ? _ipv6 : null)?.Attach(pair, targetSide, _ipv6!.IsEgressOnly(address));
            }

            return repairs;
        }
    }

    /// <summary>Restores the host's routes to all that is attached. A network manager removes them from links that it takes over.</summary>
    /// <returns>The routes that were missing.</returns>
    public IReadOnlyList<Repair> RepairRoutes()
    {
        lock (_lock)
        {
            var repairs = new List<Repair>();
            var routed = _links.GetRoutes().Select(route => (route.Link, route.Destination)).ToHashSet();
            foreach (LinkEntry port in _links.GetLinks().Where(link => link.IsUp))
            {
                if (AddressOf(port)?.ToIPAddress() is not { } address)
                {
                    continue;
                }

                if (_ipv6?.RouteOf(address) is { } route && !routed.Contains((port.Index, route)))
                {
                    _ipv6.RouteTo(address, port.Name);
                    repairs.Add(new Repair($"route {route} dev {port.Name}", "was missing"));
                }

                if (!routed.Contains((port.Index, new IPNetwork(address, 32))))
                {
                    AddHostRoute(address, isOpen: port.Name == PortOf(address, isOpen: true));
                    repairs.Add(new Repair($"route {address}/32 dev {port.Name}", "was missing"));
                }
            }

            return repairs;
        }
    }

    /// <summary>Removes links and rules, and disposes this object.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            Bridges.DeleteAll();
            var batch = new RtnetlinkBatch();
            foreach (uint address in Addresses(_links.GetLinks()))
            {
                Remove(batch, address.ToIPAddress());
            }

            _links.Execute(batch.DeleteLink(_options.Name, ignoreMissing: true));
            Array.ForEach(Subnets, subnet => GatewayRouting.Remove(_links, subnet));
            _table.Delete();
            _table6.Delete();
            Dispose();
        }
    }

    /// <summary>Closes the sockets; links and rules stay.</summary>
    public void Dispose()
    {
        Bridges.Close();
        _netfilter.Dispose();
        _links.Dispose();
    }

    private static IEnumerable<uint> Addresses(IReadOnlyList<LinkEntry> links) =>
        links.Select(AddressOf).OfType<uint>();

    internal static uint? AddressOf(LinkEntry link) => VethPair.AddressOf(link, PortPrefix) ?? VethPair.AddressOf(link, OpenPrefix);

    private static string PortOf(IPAddress address, bool isOpen) => VethPair.PortOf(isOpen ? OpenPrefix : PortPrefix, address);

    private static RtnetlinkBatch Remove(RtnetlinkBatch batch, IPAddress address) =>
        batch.DeleteLink(PortOf(address, isOpen: false), ignoreMissing: true).DeleteLink(PortOf(address, isOpen: true), ignoreMissing: true);

    /// <summary>The address of the link whose other end is this interface; null when it is not one of ours.</summary>
    private static IPAddress? FindAddress(IReadOnlyList<LinkEntry> links, LinkEntry? target)
    {
        LinkEntry? port = target is null ? null : links.FirstOrDefault(link => link.Index == target!.Link && link.Link == target.Index);
        return port is null ? null : AddressOf(port)?.ToIPAddress();
    }

    /// <summary>
    /// The gateway's address is not on the port, so a host with arp_ignore does not answer for it (net/ipv4/arp.c, arp_ignore). A new
    /// namespace inherits that setting, and with the value 2 would ignore the host, which asks from an address of another subnet.
    /// </summary>
    private void AddGatewayNeighbour(VethPair pair, Rtnetlink targetSide)
    {
        targetSide.Execute(new RtnetlinkBatch().ReplaceNeighbour(new NeighbourEntry
        {
            Link = targetSide.GetLink(pair.InterfaceName).Index,
            Address = Gateway,
            LinkLayerAddress = _links.GetLink(pair.PortName).Address,
        }));
        foreach (string link in (ReadOnlySpan<string>)["all", pair.InterfaceName])
        {
            string setting = $"net/ipv4/conf/{link}/arp_ignore";
            if (HostSysctl.TryGet(pair.Target, setting) == "2")
            {
                HostSysctl.TrySet(pair.Target, setting, "1");
            }
        }
    }

    private void FollowHostRules() => Array.ForEach(Subnets, subnet => GatewayRouting.Follow(_links, subnet));

    private void WriteTables()
    {
        _table.Write();
        _table6.Write();
    }

    private IPAddress Allocate(IReadOnlyList<LinkEntry> links)
    {
        var pool = new AddressPool(Subnet, _lastAddress);
        pool.Reserve(Gateway);
        foreach (uint address in Addresses(links))
        {
            pool.Reserve(address.ToIPAddress());
        }

        IPAddress allocated = pool.Allocate();
        _lastAddress = allocated.ToUInt32();
        return allocated;
    }

    private VethPair PairOf(NetworkNamespace target, GatewayEnd end, IPAddress address) => new()
    {
        PortPrefix = end.IsOpen ? OpenPrefix : PortPrefix,
        PortNamespace = _options.Namespace,
        Target = target,
        InterfaceName = end.InterfaceName,
        Address = address,
        PrefixLength = Subnet.Length,
        Mac = end.Mac ?? address.ToMac(),
        Mtu = _options.Mtu,
        Policy = Policy,
        Routes = end.OwnsRoutes ? [] : [(new IPNetwork(IPAddress.Any, 0), Gateway)],
    };

    /// <summary>The way from the host to one attached namespace, also for what comes from 127.0.0.1 to a published port.</summary>
    private void AddHostRoute(IPAddress address, bool isOpen)
    {
        string port = PortOf(address, isOpen);
        HostSysctl.TrySet(_options.Namespace, $"net/ipv4/conf/{port}/route_localnet", "1");

        // A new link has the value of conf/default, whatever ip_forward says.
        HostSysctl.TrySet(_options.Namespace, $"net/ipv4/conf/{port}/forwarding", "1");
        if (isOpen)
        {
            // Each is alone on its link and takes the subnet for it: the host answers for the others, and at once.
            HostSysctl.TrySet(_options.Namespace, $"net/ipv4/neigh/{port}/proxy_delay", "0");
            HostSysctl.TrySet(_options.Namespace, $"net/ipv4/conf/{port}/proxy_arp", "1");
        }

        _links.Execute(new RtnetlinkBatch().ReplaceRoute(new RouteEntry
        {
            Destination = new IPNetwork(address, 32),
            Link = _links.GetLink(port).Index,
            Source = Gateway,
        }));
    }

    /// <summary>A flow that began while the rules were missing would never be translated, and so never be answered.</summary>
    private void ForgetUntranslated()
    {
        IPNetwork[] attached = [.. Subnets, .. Bridges.All.SelectMany(static bridge => bridge.Subnets)];
        var unanswered = new ConntrackFilter { StatusClear = ConntrackStatus.SeenReply | ConntrackStatus.SourceNat };
        _netfilter.Conntrack.DeleteFlows(_netfilter.Conntrack.GetFlows(unanswered).Where(flow =>
            Array.Exists(attached, subnet => subnet.Contains(flow.Original.Source)) || _table6.Publishes(flow.Original)));
    }
}
