using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// Bridges in the host's own namespace, on which the host is the gateway. The host reaches their endpoints. Other bridges and other hosts
/// reach only published ports. Thread-safe.
/// </summary>
public sealed class HostBridges
{
    /// <summary>The link group of all such bridges, by which rules know them under any name.</summary>
    public const int LinkGroup = 0x5357;

    private const int PortGroup = LinkGroup + 1;
    private const string PortPrefix = HostGateway.PortPrefix + "p";

    private readonly HostGatewayOptions _options;
    private readonly Rtnetlink _links;
    private readonly Lock _lock;
    private readonly Action _writeRules;
    private readonly SortedDictionary<string, BridgeLink> _bridges = new(StringComparer.Ordinal);
    private SenderGuard? _senders;

    internal HostBridges(HostGatewayOptions options, Rtnetlink links, Lock gatewayLock, Action writeRules)
    {
        (_options, _links, _lock, _writeRules) = (options, links, gatewayLock, writeRules);
        foreach (HostBridge bridge in options.Bridges.Where(bridge =>
            links.FindLink(bridge.Name) is { } link && BridgeLink.IsOf(bridge, link)))
        {
            _bridges[bridge.Name] = new BridgeLink(bridge, options, links);
        }
    }

    /// <summary>Those that exist, by name.</summary>
    public IReadOnlyList<HostBridge> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _bridges.Values.Select(static link => link.Bridge)];
            }
        }
    }

    private SenderGuard? Senders => _senders ??= SenderGuard.TryOpen(_options.Namespace, PortGroup);

    /// <summary>Whether a link is such a bridge.</summary>
    public static bool IsBridge(LinkEntry link) => link is { Kind: "bridge", Group: LinkGroup };

    /// <summary>Why the host should not have a bridge, in words; null if nothing is against it. It changes nothing.</summary>
    /// <param name="bridge">The bridge, which may exist already.</param>
    /// <param name="host">A socket in the host's namespace.</param>
    public static string? FindObstacle(HostBridge bridge, Rtnetlink host)
    {
        IReadOnlyList<LinkEntry> links = host.GetLinks();
        if (links.Any(link => link.Name == bridge.Name && !BridgeLink.IsOf(bridge, link)))
        {
            return $"the host has another link named {bridge.Name}";
        }

        if (bridge.IPv6Subnet is not null && !IPv6Settings.IsOn(null, "lo"))
        {
            return "the host has IPv6 turned off";
        }

        IReadOnlyList<AddressEntry> addresses = host.GetAddresses();
        return bridge.Subnets.Select(subnet => HostRoutes.FindCollision(subnet, addresses, links) is { } collision
            ? $"its subnet {subnet} overlaps {collision}" : null).FirstOrDefault(static text => text is not null);
    }

    /// <summary>Whether a bridge exists and has endpoints, also from an earlier process.</summary>
    public bool HasEndpoints(HostBridge bridge)
    {
        lock (_lock)
        {
            return _links.FindLink(bridge.Name) is { } own && BridgeLink.IsOf(bridge, own)
                && _links.GetLinks().Any(link => link.Master == own.Index);
        }
    }

    /// <summary>Makes a bridge, or completes the one that is there. Its rules come first.</summary>
    /// <exception cref="OverlayException">Another link has its name.</exception>
    public void Open(HostBridge bridge)
    {
        lock (_lock)
        {
            var link = new BridgeLink(bridge, _options, _links);
            bool isNew = link.Find() is null;
            try
            {
                if (_bridges.TryAdd(bridge.Name, link))
                {
                    _writeRules();
                }

                link.Repair(inspectOnly: false);
                FollowHostRules(bridge);
            }
            catch when (isNew)
            {
                Delete(bridge);
                throw;
            }
        }
    }

    /// <summary>Removes a bridge and its rules. One that does not exist is no error.</summary>
    public void Delete(HostBridge bridge)
    {
        lock (_lock)
        {
            if (_bridges.GetValueOrDefault(bridge.Name)?.Bridge.Id != bridge.Id)
            {
                return;
            }

            if (_links.FindLink(bridge.Name) is { } link && BridgeLink.IsOf(bridge, link))
            {
                QuickDeletion.Run(_options.Namespace, _links, link);
            }

            bridge.Subnets.ToList().ForEach(subnet => GatewayRouting.Remove(_links, subnet));
            _bridges.Remove(bridge.Name);
            _writeRules();
            if (_bridges.Count == 0)
            {
                Senders?.Delete();
            }
        }
    }

    /// <summary>Gives a namespace an interface on an open bridge, or adopts the one that it has. It adds no default route.</summary>
    /// <exception cref="OverlayException">The namespace has another interface of that name.</exception>
    public void Attach(HostBridge bridge, NetworkNamespace target, BridgeEnd end)
    {
        lock (_lock)
        {
            int index = _links.GetLink(bridge.Name).Index;
            var pair = new VethPair
            {
                PortPrefix = PortPrefix,
                Bridge = index,
                Group = PortGroup,
                PortNamespace = _options.Namespace,
                Target = target,
                InterfaceName = end.InterfaceName,
                Address = end.Address,
                PrefixLength = bridge.Subnet.Length,
                Address6 = end.Address6,
                PrefixLength6 = bridge.IPv6Subnet?.PrefixLength ?? 0,
                Mac = end.Mac,
                Mtu = _bridges[bridge.Name].Mtu,
            };
            Senders?.Set(pair.PortName, end.Mac, end.Address, end.Address6);
            using Rtnetlink targetSide = Rtnetlink.Open(target);
            pair.Ensure(_links, targetSide);

            // The host may remember another MAC address for an earlier holder.
            var batch = new RtnetlinkBatch();
            foreach (IPAddress address in new[] { end.Address, end.Address6 }.OfType<IPAddress>())
            {
                batch.DeleteNeighbour(new NeighbourEntry { Link = index, Address = address }, ignoreMissing: true);
            }

            _links.Execute(bridge.IsolatesEndpoints ? Isolate(batch, _links.GetLink(pair.PortName)) : batch);
        }
    }

    /// <summary>
    /// Lets an endpoint reach its own published ports. With br_netfilter such packets return by the port that they came from.
    /// </summary>
    public void AllowHairpin(IPAddress address)
    {
        lock (_lock)
        {
            _links.Execute(
                new RtnetlinkBatch().SetBridgePort(_links.GetLink(PortOf(address)).Index, new BridgePortSpec { Hairpin = true }));
        }
    }

    /// <summary>Removes the interface with this address. One that is gone already is no error.</summary>
    public void Detach(IPAddress address)
    {
        lock (_lock)
        {
            if (_links.FindLink(PortOf(address)) is { } port)
            {
                QuickDeletion.Run(_options.Namespace, _links, port);
            }

            Senders?.Remove(PortOf(address));
        }
    }

    /// <summary>
    /// Moves the endpoints of an <see cref="OverlayNetwork"/> without a tunnel onto an open bridge, and removes that network. They keep
    /// their interfaces and connections. After an interruption, it can be repeated.
    /// </summary>
    public void TakeOver(HostBridge bridge, string namespacePath)
    {
        lock (_lock)
        {
            using (NetworkNamespace? old = EndpointNamespace.TryOpen(namespacePath))
            {
                if (old is not null)
                {
                    using NetworkNamespace? current = _options.Namespace is null ? NetworkNamespace.OpenCurrent() : null;
                    using Rtnetlink oldSide = Rtnetlink.Open(old);
                    oldSide.Execute(oldSide.GetLinks().Where(NetworkEndpoints.IsPort)
                        .Aggregate(new RtnetlinkBatch(), (batch, port) => batch.Move(port.Index, _options.Namespace ?? current!)));
                }
            }

            foreach (LinkEntry port in _links.GetLinks())
            {
                if (NetworkEndpoints.AddressOf(port)?.ToIPAddress() is { } address && bridge.Subnet.Contains(address))
                {
                    HostSysctl.TrySet(_options.Namespace, $"net/ipv6/conf/{port.Name}/disable_ipv6", "1");
                    Senders?.Set(PortOf(address), VethPair.MacOf(port) ?? address.ToMac(), address, VethPair.Address6Of(port));
                    _links.Execute(new RtnetlinkBatch().SetGroup(port.Index, PortGroup).Rename(port.Index, PortOf(address)));
                }
            }

            RepairPorts(_links.GetLinks(), inspectOnly: false);
            OverlayNetwork.DeleteUnused(namespacePath);
        }
    }

    /// <summary>The IPv6 address of the endpoint with this IPv4 address; null if it has none, or is on no bridge.</summary>
    internal IPAddress? IPv6Of(IPAddress address) =>
        _bridges.Values.Any(link => link.Bridge.IPv6Subnet is not null && link.Bridge.Subnet.Contains(address))
        && _links.FindLink(PortOf(address)) is { } port
            ? VethPair.Address6Of(port)
            : null;

    internal List<Repair> Repair(bool inspectOnly)
    {
        if (_bridges.Count == 0)
        {
            return [];
        }

        if (!inspectOnly)
        {
            All.ToList().ForEach(FollowHostRules);
        }

        return
        [
            .. _bridges.Values.SelectMany(link => link.Repair(inspectOnly)), .. _senders?.Repair(inspectOnly) ?? [],
            .. RepairPorts(_links.GetLinks(), inspectOnly),
        ];
    }

    internal void DeleteAll() => All.ToList().ForEach(Delete);

    internal void Close() => _senders?.Dispose();

    private static string PortOf(IPAddress address) => VethPair.PortOf(PortPrefix, address);

    private static RtnetlinkBatch Isolate(RtnetlinkBatch batch, LinkEntry port) =>
        batch.SetBridgePort(port.Index, new BridgePortSpec { Isolated = true });

    private void FollowHostRules(HostBridge bridge) => bridge.Subnets.ToList().ForEach(subnet => GatewayRouting.Follow(_links, subnet));

    private List<Repair> RepairPorts(IReadOnlyList<LinkEntry> links, bool inspectOnly)
    {
        List<Repair> repairs = [];
        var strays =
            from port in links
            let address = VethPair.AddressOf(port, PortPrefix)?.ToIPAddress()
            where address is not null
            from bridge in All
            where bridge.Subnet.Contains(address)
            from master in links
            where master.Name == bridge.Name && (port.Master != master.Index || !port.IsUp)
            select (port, bridge, master);
        foreach ((LinkEntry port, HostBridge bridge, LinkEntry master) in strays)
        {
            repairs.Add(new Repair($"link {port.Name}", port.Master == master.Index ? "was down" : "was not on its bridge"));
            if (!inspectOnly)
            {
                RtnetlinkBatch batch = new RtnetlinkBatch().SetMaster(port.Index, master.Index);
                _links.Execute((bridge.IsolatesEndpoints ? Isolate(batch, port) : batch).SetUp(port.Index));
            }
        }

        return repairs;
    }
}
