using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The way by which an entry host forwards IPv6 to backends: a route to <see cref="MeshAddress.Prefix"/> over its ingress interface, and a neighbour entry for each of them,
/// whose Ethernet address follows from its own. The host has no IPv6 address there, and nobody is asked for one.
/// </summary>
internal sealed class IngressLink6(RoutingMeshOptions options) : IDisposable
{
    private readonly Rtnetlink _links = Rtnetlink.Open(options.Namespace);

    /// <summary>Whether the interface is there and can have IPv6.</summary>
    public bool IsOn => IPv6Settings.IsOn(options.Namespace, options.IngressInterface);

    /// <summary>Puts there what the ports' backends need and is not, unless it shall only be named.</summary>
    public List<Repair> Repair(IReadOnlyList<PublishedPort> ports, bool inspectOnly)
    {
        if (ports.Count == 0 || !IsOn || _links.FindLink(options.IngressInterface) is not { IsUp: true } link)
        {
            return [];
        }

        var repairs = new List<Repair>();
        if (!IPv6Settings.Forwards(options.Namespace, link.Name))
        {
            repairs.Add(new Repair("forwarding of IPv6", "was off"));
            if (!inspectOnly)
            {
                IPv6Settings.Forward(options.Namespace, _links.GetLinks().Select(static other => other.Name));
            }
        }

        return [.. repairs, .. RoutingEntry.Table(Wanted, Observe, Execute).Repair(inspectOnly)];

        Entries<RoutingEntry> Wanted() =>
        [
            new RouteEntry { Destination = MeshAddress.Prefix, Link = link.Index },
            .. NarrowRoutes(ports, link.Index),
            .. Backends(ports).Select(backend => Neighbour(link.Index, backend)),
        ];

        Entries<RoutingEntry> Observe() => [.. _links.GetRoutes().Where(route => route.Link == link.Index), .. Neighbours(link.Index)];

        void Execute(RtnetlinkBatch batch)
        {
            IPv6Settings.TurnOn(options.Namespace, link.Name);
            var narrow = NarrowRoutes(ports, link.Index).Select(static route => route.Destination).ToHashSet();
            foreach (RouteEntry route in _links.GetRoutes().Where(route => route.Link == link.Index && IsNarrow(route)))
            {
                _ = narrow.Contains(route.Destination) ? batch : batch.DeleteRoute(route, ignoreMissing: true);
            }

            _links.Execute(batch);
        }

        static bool IsNarrow(RouteEntry route) =>
            route.Destination.PrefixLength == 128 && MeshAddress.Prefix.Contains(route.Destination.BaseAddress);
    }

    /// <summary>Removes the neighbours that are no backends of these ports.</summary>
    public void DropOthers(IReadOnlyList<PublishedPort> ports)
    {
        if (_links.FindLink(options.IngressInterface) is { } link)
        {
            var wanted = Backends(ports).Select(MeshAddress.Of).ToHashSet();
            var batch = new RtnetlinkBatch();
            foreach (NeighbourEntry entry in Neighbours(link.Index).Where(entry => !wanted.Contains(entry.Address)))
            {
                batch.DeleteNeighbour(entry, ignoreMissing: true);
            }

            _links.Execute(batch);
        }
    }

    /// <summary>Adds and removes the neighbours of single backends. False when that takes a <see cref="Repair"/>.</summary>
    public bool TryChange(IReadOnlyCollection<uint> arrived, IReadOnlyCollection<uint> departed)
    {
        if (arrived.Count + departed.Count == 0)
        {
            return true;
        }

        if (_links.FindLink(options.IngressInterface) is not { IsUp: true } link)
        {
            return false;
        }

        var batch = new RtnetlinkBatch();
        foreach (uint backend in arrived)
        {
            batch.ReplaceNeighbour(Neighbour(link.Index, backend.ToIPAddress()));
        }

        foreach (uint backend in departed)
        {
            batch.DeleteNeighbour(Neighbour(link.Index, backend.ToIPAddress()), ignoreMissing: true);
        }

        return _links.TryExecute(batch);
    }

    /// <summary>Takes IPv6 from the interface, and route and neighbours with it.</summary>
    public void Close() => IPv6Settings.TurnOff(options.Namespace, options.IngressInterface);

    public void Dispose() => _links.Dispose();

    private static NeighbourEntry Neighbour(int link, IPAddress backend) =>
        new() { Link = link, Address = MeshAddress.Of(backend), LinkLayerAddress = backend.ToMac() };

    /// <summary>Forwarding heeds only a locked MTU (ip6_dst_mtu_maybe_forward).</summary>
    private static IEnumerable<RouteEntry> NarrowRoutes(IReadOnlyList<PublishedPort> ports, int link) => ports
        .SelectMany(static port => port.Backends).Where(static backend => backend.PathMtu >= Networks.OverlayNetworkOptions.MinimumMtu6)
        .DistinctBy(static backend => backend.Ip).Select(backend => new RouteEntry
        {
            Destination = new IPNetwork(MeshAddress.Of(backend.Ip), 128),
            Link = link,
            Metrics = new RouteMetrics { MtuBytes = (uint)backend.PathMtu, Locked = 4 },
        });

    private static IEnumerable<IPAddress> Backends(IReadOnlyList<PublishedPort> ports) => ports.SelectMany(static port => port.Backends).Select(static backend => backend.Ip).Distinct();

    private IEnumerable<NeighbourEntry> Neighbours(int link) => _links.GetNeighbours(link).Where(static entry => MeshAddress.Prefix.Contains(entry.Address));
}
