using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Agent.Network;

/// <summary>
/// What a task uses of the ingress network for its own traffic: the services that none of its other networks has. Every address that it
/// uses there hides a real host with that address, so it is given no more. Valid until one of the networks changes.
/// </summary>
internal sealed class IngressView
{
    private readonly OverlayState _ingress;
    private readonly List<IPAddress> _addresses;

    /// <param name="ingress">The ingress network.</param>
    /// <param name="others">The task's other networks.</param>
    public IngressView(OverlayState ingress, IEnumerable<OverlayState> others)
    {
        var known = others.SelectMany(network => network.Records.Named).Select(e => e.ServiceId).ToHashSet(StringComparer.Ordinal);
        List<NetworkEndpoint> used = ingress.IsHiddenFromTasks ? [] : [.. ingress.Records.Named.Where(e => !known.Contains(e.ServiceId))];
        Vips = [.. used.SelectMany(e => new[] { e.VirtualIp, e.VirtualIp6 }).OfType<IPAddress>()];

        // A Docker Engine's node is answered without a mark, so by a route.
        var docker =
            ingress.Records.HasStockPeers ? ingress.Records.Peers.Where(p => EndpointKey.IsStock(p.Key)).Select(p => p.Address) : [];
        _ingress = ingress;
        _addresses = [.. used.Select(e => e.Address), .. Vips.Where(vip => vip.AddressFamily == AddressFamily.InterNetwork), .. docker];
    }

    /// <summary>The VIPs that are balanced for it.</summary>
    public HashSet<IPAddress> Vips { get; }

    /// <summary>Its routes.</summary>
    public IReadOnlyList<IPNetwork> Routes => field ??= IngressNeighbours.Cover(_addresses, _ingress.Parameters);

    /// <summary>Those of a task that serves SCTP, which is answered without a mark too: also to all nodes.</summary>
    public IReadOnlyList<IPNetwork> SctpRoutes =>
        field ??= IngressNeighbours.Cover(_addresses.Concat(_ingress.Records.EntryNodes), _ingress.Parameters);
}
