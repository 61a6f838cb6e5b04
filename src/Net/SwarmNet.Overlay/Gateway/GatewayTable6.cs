using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>The IPv6 table of a <see cref="HostGateway"/>. It exists once a namespace or a bridge has IPv6. Its owner locks.</summary>
internal sealed class GatewayTable6(NfTablesSocket netfilter, IPNetwork? subnet, HostBridges bridges)
{
    private List<GatewayPort> _ports = [];

    // An earlier process may have attached namespaces.
    private bool _isSubnetUsed = subnet is not null && netfilter.FindTable(GatewayRules.Table6) is not null;

    private bool IsNeeded => _isSubnetUsed || bridges.All.Any(static bridge => bridge.IPv6Subnet is not null);

    private ManagedNfTable Table => field ??= new(netfilter, GatewayRules.Table6, () => GatewayRules.Define6(subnet, _ports, bridges.All));

    /// <summary>Must be called before a namespace gets an address of the subnet.</summary>
    public void UseSubnet()
    {
        if (!_isSubnetUsed)
        {
            Table.Write();
            _isSubnetUsed = true;
        }
    }

    public void Write()
    {
        if (IsNeeded)
        {
            Table.Write();
        }
        else
        {
            Table.Delete();
        }
    }

    public List<Repair> Repair(bool inspectOnly) => IsNeeded ? [.. Table.Repair(inspectOnly)] : [];

    public void Delete() => Table.Delete();

    /// <param name="ports">All published ports.</param>
    /// <param name="targetOf">The IPv6 address of a backend, or null if its ports have no IPv6 side.</param>
    public void SetPorts(IEnumerable<PublishedPort> ports, Func<IPAddress, IPAddress?> targetOf)
    {
        List<GatewayPort> before = _ports;
        _ports =
        [
            .. from port in IsNeeded ? ports : []
               where port is { HostIp: null, Scope: null, IsOnIngress: false, Backends.Count: 1 } && port.LastPort == port.Port
               let target = targetOf(port.Backends[0].Ip)
               where target is not null
               select new GatewayPort(port.Protocol, port.Port, target, port.Backends[0].TargetPort),
        ];
        List<GatewayPort> changed = [.. before.Except(_ports), .. _ports.Except(before)];
        if (changed.Count == 0)
        {
            return;
        }

        Write();

        // A UDP client that keeps sending would keep its old destination for ever.
        var udp = changed.Where(static port => port.Protocol == ProtocolType.Udp).Select(static port => port.Port).ToHashSet();
        if (udp.Count > 0)
        {
            netfilter.Conntrack.DeleteFlows(netfilter.Conntrack.GetFlows(new ConntrackFilter { Protocol = (byte)ProtocolType.Udp })
                .Where(flow => flow.Original.Destination.AddressFamily == AddressFamily.InterNetworkV6
                    && udp.Contains(flow.Original.DestinationPort)
                    && (flow.Status & (ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat)) != ConntrackStatus.SourceNat));
        }
    }

    /// <summary>Whether a flow goes to one of these published ports.</summary>
    public bool Publishes(ConntrackTuple flow) => flow.Source.AddressFamily == AddressFamily.InterNetworkV6
        && _ports.Exists(port => (byte)port.Protocol == flow.Protocol && port.Port == flow.DestinationPort);
}

/// <summary>A port of the host's IPv6 addresses, and where it leads.</summary>
internal sealed record GatewayPort(ProtocolType Protocol, ushort Port, IPAddress Target, ushort TargetPort);
