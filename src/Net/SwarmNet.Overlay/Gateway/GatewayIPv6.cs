using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// The IPv6 half of a <see cref="HostGateway"/>. An address has the host number of its IPv4 address, so nothing is allocated or stored.
/// Not thread-safe; its owner locks.
/// </summary>
internal sealed class GatewayIPv6
{
    // The host solicits neighbours for forwarded packets only from a link-local address (net/ipv6/ndisc.c, ndisc_send_ns).
    private static readonly IPAddress _linkLocal = IPAddress.Parse("fe80::1");

    // RT_TABLE_DEFAULT, behind the rules by which a server answers the routing mesh's clients (see ReturnRoutes6).
    private static readonly RuleEntry _lastResort = new() { IsIPv6 = true, Priority = 32_900, Table = 253 };

    private readonly NetworkNamespace? _host;
    private readonly IPNetwork _subnet;
    private readonly IPv4Prefix _subnet4;
    private readonly Rtnetlink _links;
    private readonly NfTablesSocket _netfilter;
    private readonly ManagedNfTable _table;
    private readonly HashSet<IPAddress> _attached = [];
    private readonly HashSet<IPAddress> _egressOnly = [];
    private List<GatewayPort> _ports = [];

    /// <exception cref="OverlayException">The subnet is too small, or the host has IPv6 turned off.</exception>
    public GatewayIPv6(NetworkNamespace? host, IPNetwork subnet, IPv4Prefix subnet4, Rtnetlink links, NfTablesSocket netfilter)
    {
        if (128 - subnet.PrefixLength < 32 - subnet4.Length)
        {
            throw new OverlayException($"The IPv6 subnet {subnet} has fewer addresses than {subnet4}: choose a larger one.");
        }

        if (!IPv6Settings.IsOn(host, "lo"))
        {
            throw new OverlayException($"The subnet {subnet} needs IPv6, which this host has turned off (net.ipv6.conf.all.disable_ipv6).");
        }

        (_host, _subnet, _subnet4, _links, _netfilter) = (host, subnet, subnet4, links, netfilter);
        _table = new ManagedNfTable(netfilter, GatewayRules.Table6, () => GatewayRules.Define6(subnet, _ports));
        _table.Write();
    }

    public IPAddress AddressOf(IPAddress address)
    {
        byte[] bytes = _subnet.BaseAddress.GetAddressBytes();
        uint number = address.ToUInt32() - _subnet4.Network.ToUInt32();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(12), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(12)) | number);
        return new IPAddress(bytes);
    }

    /// <summary>Idempotent. The subnet is not on the link, where the target is alone: it reaches its neighbours through the host.</summary>
    /// <param name="pair">The link.</param>
    /// <param name="targetSide">A socket in the target's namespace.</param>
    /// <param name="isEgressOnly">No published port leads to the address, so a server need not listen there.</param>
    public void Attach(VethPair pair, Rtnetlink targetSide, bool isEgressOnly)
    {
        if (pair.Mtu < Networks.OverlayNetworkOptions.MinimumMtu6)
        {
            throw new OverlayException($"IPv6 needs an MTU of at least 1280, and the gateway has {pair.Mtu}.");
        }

        RouteTo(pair.Address, pair.PortName);
        HostSysctl.Set(pair.Target, $"net/ipv6/conf/{pair.InterfaceName}/disable_ipv6", "0");
        (int link, IPAddress gateway) = (targetSide.GetLink(pair.InterfaceName).Index, AddressOf(_subnet4.First));
        var route = new RouteEntry { Destination = new IPNetwork(IPAddress.IPv6Any, 0), Gateway = gateway, Link = link };
        RtnetlinkBatch batch = new RtnetlinkBatch()
            .EnsureAddress(Unrouted(link, AddressOf(pair.Address), _subnet.PrefixLength))
            .ReplaceRoute(new RouteEntry { Destination = new IPNetwork(gateway, 128), Link = link });
        if (isEgressOnly)
        {
            batch.ReplaceRoute(route with { Table = _lastResort.Table }).EnsureRule(_lastResort);
        }
        else if (pair.Routes.Count > 0)
        {
            batch.ReplaceRoute(route);
        }

        targetSide.Execute(batch);
        _attached.Add(pair.Address);
        _ = isEgressOnly && _egressOnly.Add(pair.Address);
    }

    public void Detach(IPAddress address)
    {
        _attached.Remove(address);
        _egressOnly.Remove(address);
    }

    public bool IsEgressOnly(IPAddress address) => _egressOnly.Contains(address);

    /// <summary>The destination of the host's route to the namespace with this IPv4 address; null if that has no IPv6.</summary>
    public IPNetwork? RouteOf(IPAddress address) => _attached.Contains(address) ? new IPNetwork(AddressOf(address), 128) : null;

    /// <summary>Makes the host's side. Each port has the gateway's address, because a link answers only for its own addresses.</summary>
    public void RouteTo(IPAddress address, string port)
    {
        if (!IPv6Settings.Forwards(_host, port))
        {
            IPv6Settings.Forward(_host, _links.GetLinks().Select(static other => other.Name));
        }

        int link = _links.GetLink(port).Index;
        _links.Execute(new RtnetlinkBatch()
            .EnsureAddress(new AddressEntry { Link = link, Address = _linkLocal, PrefixLength = 64, AddressFlags = AddressFlags.NoDad })
            .EnsureAddress(Unrouted(link, AddressOf(_subnet4.First), _subnet.PrefixLength))
            .ReplaceRoute(new RouteEntry { Destination = new IPNetwork(AddressOf(address), 128), Link = link }));
    }

    public void SetPorts(IEnumerable<PublishedPort> ports)
    {
        List<GatewayPort> before = _ports;
        _ports =
        [
            .. from port in ports
               where port is { HostIp: null, Scope: null, IsOnIngress: false, Backends.Count: 1 } && port.LastPort == port.Port
               let backend = port.Backends[0]
               where _attached.Contains(backend.Ip) && !IsEgressOnly(backend.Ip)
               select new GatewayPort(port.Protocol, port.Port, AddressOf(backend.Ip), backend.TargetPort),
        ];
        List<GatewayPort> changed = [.. before.Except(_ports), .. _ports.Except(before)];
        if (changed.Count == 0)
        {
            return;
        }

        _table.Write();

        // A UDP client that keeps sending would keep its old destination for ever.
        var udp = changed.Where(static port => port.Protocol == ProtocolType.Udp).Select(static port => port.Port).ToHashSet();
        if (udp.Count > 0)
        {
            _netfilter.Conntrack.DeleteFlows(_netfilter.Conntrack.GetFlows(new ConntrackFilter { Protocol = (byte)ProtocolType.Udp })
                .Where(flow => flow.Original.Destination.AddressFamily == AddressFamily.InterNetworkV6
                    && udp.Contains(flow.Original.DestinationPort)
                    && (flow.Status & (ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat)) != ConntrackStatus.SourceNat));
        }
    }

    public List<Repair> Repair(bool inspectOnly) => [.. _table.Repair(inspectOnly)];

    private static AddressEntry Unrouted(int link, IPAddress address, int length) =>
        new() { Link = link, Address = address, PrefixLength = length, AddressFlags = AddressFlags.NoDad | AddressFlags.NoPrefixRoute };

    /// <summary>Whether a flow comes from an attached namespace, or goes to one of its published ports.</summary>
    public bool Translates(Netlink.Conntrack.ConntrackTuple flow) => flow.Source.AddressFamily == _subnet.BaseAddress.AddressFamily
        && (_subnet.Contains(flow.Source)
            || _ports.Exists(port => (byte)port.Protocol == flow.Protocol && port.Port == flow.DestinationPort));
}

/// <summary>A port of the host's IPv6 addresses, and where it leads.</summary>
internal sealed record GatewayPort(ProtocolType Protocol, ushort Port, IPAddress Target, ushort TargetPort);
