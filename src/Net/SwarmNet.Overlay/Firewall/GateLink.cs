using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Firewall;

/// <summary>
/// The link that takes an accepted packet back to the link on which it came, so that forward rules and the reverse path check see the
/// real one. The packet's next hop names that link: it resolves to an Ethernet address with the link's index, which a filter matches.
/// </summary>
internal sealed class GateLink(NetworkNamespace? host, Rtnetlink netlink)
{
    private const string Name = InputGate.LinkName, Alias = "swarmnet gate";

    // The last four bytes of the Ethernet destination, counted from the IP header.
    private const int IndexOffset = -12;

    public bool HasIPv6 => IPv6Settings.IsOn(host, Name);

    /// <summary>An address that is reserved (RFC 1112 §4) or link-local. It never appears in a packet.</summary>
    public static IPAddress NextHopOf(int link, NfFamily family) => family == NfFamily.Ip
        ? new IPAddress([254, (byte)(link >> 16), (byte)(link >> 8), (byte)link])
        : IPAddress.Parse($"fe80::5357:{link >> 16:x}:{link & 0xffff:x}");

    public List<Repair> Repair(ValueList<int> entrances, bool inspectOnly)
    {
        LinkEntry? link = Find();
        List<Repair> repairs = link is { IsUp: true } ? [] : [new Repair($"link {Name}", link is null ? "was missing" : "was down")];
        if (repairs.Count > 0 && inspectOnly)
        {
            return repairs;
        }

        int index = link is { IsUp: true } ? link.Index : BringUp(isNew: link is null);
        return [.. repairs, .. RepairFilters(index, entrances, inspectOnly), .. RepairNextHops(index, entrances, inspectOnly)];
    }

    public void Delete()
    {
        if (netlink.FindLink(Name) is { Alias: Alias })
        {
            netlink.Execute(new RtnetlinkBatch().DeleteLink(Name, ignoreMissing: true));
        }
    }

    private static MacAddress MacOf(int link) => new(0x02, 0x53, (byte)(link >> 24), (byte)(link >> 16), (byte)(link >> 8), (byte)link);

    private static int? EntranceOf(U32Filter filter) =>
        filter is { Keys: [{ OffsetBytes: IndexOffset } key], Actions: [MirredAction action] } && key.Value == action.Link
            ? action.Link
            : null;

    private LinkEntry? Find() => netlink.FindLink(Name) is not { } link ? null
        : link.Alias == Alias ? link
        : throw new OverlayException($"The link {Name} exists already and was not made by SwarmNet: delete or rename it.");

    /// <summary>It is a bridge without ports, because not every kernel has dummy links.</summary>
    private int BringUp(bool isNew)
    {
        if (isNew)
        {
            netlink.Execute(new RtnetlinkBatch().AddLink(new BridgeSpec { Name = Name, Mtu = ushort.MaxValue }).SetAlias(Name, Alias));
        }

        if (HasIPv6)
        {
            IPv6Settings.TurnOff(host, Name);
            IPv6Settings.TurnOn(host, Name);
        }

        int index = netlink.GetLink(Name).Index;
        netlink.Execute(new RtnetlinkBatch().SetUp(index));
        return index;
    }

    private List<Repair> RepairFilters(int link, ValueList<int> entrances, bool inspectOnly)
    {
        bool hasQdisc = netlink.GetQdiscs(link).Any(static qdisc => qdisc.Parent == TcHandle.Ingress);
        List<U32Filter> found = [.. hasQdisc ? netlink.GetFilters(link, TcHandle.ClsactEgress).OfType<U32Filter>() : []];
        List<int> missing = [.. entrances.Except(found.Select(EntranceOf).OfType<int>())];
        if (!inspectOnly)
        {
            var batch = new RtnetlinkBatch();
            _ = hasQdisc ? batch : batch.AddQdisc(new ClsactQdisc { Link = link });
            missing.ForEach(entrance => batch.AddFilter(new U32Filter
            {
                Link = link,
                Parent = TcHandle.ClsactEgress,
                Priority = 1,
                Protocol = TcFilter.AllProtocols,
                Keys = [new U32Key(IndexOffset, (uint)entrance, uint.MaxValue)],
                Actions = [new MirredAction(entrance, MirredMode.IngressRedirect)],
            }));
            found.FindAll(filter => !entrances.Contains(EntranceOf(filter) ?? 0)).ForEach(filter => batch.DeleteFilter(filter));
            NetworkKernel.ExecuteWhereLinksRemain(netlink, batch);
        }

        return missing.Count > 0 ? [new Repair($"a filter of {Name}", "was missing")] : [];
    }

    private List<Repair> RepairNextHops(int link, ValueList<int> entrances, bool inspectOnly)
    {
        NfFamily[] families = HasIPv6 ? [NfFamily.Ip, NfFamily.Ip6] : [NfFamily.Ip];
        Entries<RoutingEntry> wanted = [];
        foreach (int entrance in entrances)
        {
            foreach (NfFamily family in families)
            {
                IPAddress nextHop = NextHopOf(entrance, family);
                wanted.Add(new NeighbourEntry { Link = link, Address = nextHop, LinkLayerAddress = MacOf(entrance) });
                wanted.Add(new RouteEntry { Destination = new IPNetwork(nextHop, family == NfFamily.Ip ? 32 : 128), Link = link });
            }
        }

        return new ManagedEntries<RoutingEntry>(() => wanted, Observe, differences => netlink.Execute(RoutingEntry.Encode(differences)))
            .Repair(inspectOnly);

        Entries<RoutingEntry> Observe() =>
        [
            .. netlink.GetNeighbours(link).Where(static neighbour => neighbour.State == NeighbourState.Permanent),
            .. netlink.GetRoutes().Where(route => route.Link == link && route.Protocol != RoutingEntry.KernelProtocol),
        ];
    }
}
