using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Agent.Network;

/// <summary>
/// What a task uses of the ingress network for its own traffic: the services that none of its other networks has. Every address that it
/// uses there hides a real host with that address, so it is given no more. It follows changes of the records that it was given. No IO.
/// </summary>
internal sealed class IngressView
{
    private readonly OverlayParameters _parameters;
    private readonly NetworkRecords _ingress;
    private readonly bool _isHidden;
    private readonly List<NetworkRecords> _others;

    // By service, and the services by what they use.
    private readonly Dictionary<string, (IPAddress[] Vips, IPAddress[] Blocks)> _used = new(StringComparer.Ordinal);
    private readonly Groups<IPAddress, string> _vips = new();
    private readonly Groups<IPAddress, string> _blocks = new();
    private bool _hadStockPeers;

    // Null until they are asked for.
    private List<IPNetwork>? _routes;
    private List<IPNetwork>? _sctpRoutes;

    /// <param name="parameters">The ingress network.</param>
    /// <param name="ingress">Its records.</param>
    /// <param name="isHidden">See <see cref="OverlayState.IsHiddenFromTasks"/>.</param>
    /// <param name="others">The records of the task's other networks.</param>
    public IngressView(OverlayParameters parameters, NetworkRecords ingress, bool isHidden, IEnumerable<NetworkRecords> others)
    {
        (_parameters, _ingress, _isHidden, _others) = (parameters, ingress, isHidden, [.. others]);
        Follow(ingress.ServiceIds);
    }

    /// <summary>Its routes.</summary>
    public IReadOnlyList<IPNetwork> Routes => _routes ??= IngressNeighbours.Cover(Addresses, _parameters);

    /// <summary>Those of a task that serves SCTP, which is answered without a mark too: also to all nodes.</summary>
    public IReadOnlyList<IPNetwork> SctpRoutes =>
        _sctpRoutes ??= IngressNeighbours.Cover(Addresses.Concat(_ingress.EntryNodes), _parameters);

    // A Docker Engine's node is answered without a mark, so by a route.
    private IEnumerable<IPAddress> Addresses =>
        _blocks.Keys.Concat(_ingress.HasStockPeers ? _ingress.Peers.Where(p => EndpointKey.IsStock(p.Key)).Select(p => p.Address) : []);

    /// <summary>Whether a VIP of the ingress network is balanced for it.</summary>
    public bool Uses(IPAddress vip) => _vips[vip].Count > 0;

    /// <summary>Takes up a change of one of its networks, and returns the VIPs for which <see cref="Uses"/> may differ.</summary>
    public List<IPAddress> Follow(RecordsChange change) => Follow(change.Come.Concat(change.Gone).Select(e => e.ServiceId).Distinct());

    /// <summary>Returns the keys that have come or gone.</summary>
    private static List<IPAddress> Replace(Groups<IPAddress, string> users, string serviceId, IPAddress[] before, IPAddress[] now) =>
    [
        .. now.Except(before).Where(address => users.Add(address, serviceId)),
        .. before.Except(now).Where(address => users.Remove(address, serviceId)),
    ];

    private List<IPAddress> Follow(IEnumerable<string> serviceIds)
    {
        List<IPAddress> changedVips = [];
        var hasOtherRoutes = _hadStockPeers || _ingress.HasStockPeers;
        foreach (var serviceId in serviceIds)
        {
            var before = _used.Remove(serviceId, out var known) ? known : ([], []);
            var now = UseOf(serviceId);
            if (now is not ([], []))
            {
                _used.Add(serviceId, now);
            }

            changedVips.AddRange(Replace(_vips, serviceId, before.Vips, now.Vips));
            hasOtherRoutes |= Replace(_blocks, serviceId, before.Blocks, now.Blocks).Count > 0;
        }

        (_hadStockPeers, _routes, _sctpRoutes) = (_ingress.HasStockPeers, hasOtherRoutes ? null : _routes, null);
        return changedVips;
    }

    private (IPAddress[] Vips, IPAddress[] Blocks) UseOf(string serviceId)
    {
        var endpoints = _isHidden || _others.Exists(other => other.NamedOf(serviceId).Count > 0) ? [] : _ingress.NamedOf(serviceId);
        IPAddress[] vips = [.. endpoints.SelectMany(e => new[] { e.VirtualIp, e.VirtualIp6 }).OfType<IPAddress>().Distinct()];
        var routed = endpoints.Select(e => e.Address).Concat(vips.Where(vip => vip.AddressFamily == AddressFamily.InterNetwork));
        return (vips, [.. routed.Select(address => IngressNeighbours.StartOfBlock(address, _parameters)).OfType<IPAddress>().Distinct()]);
    }
}
