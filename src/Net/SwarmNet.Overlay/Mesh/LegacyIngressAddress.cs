using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Takes its address from an ingress interface that was used without <see cref="RoutingMeshOptions.IsolatesIngress"/>. The address's routes
/// go at once, which frees the host's routing. The address itself stays until the connections that were masqueraded to it have ended: the
/// kernel would forget them with it (net/netfilter/nf_nat_masquerade.c, masq_inet_event).
/// </summary>
internal sealed class LegacyIngressAddress
{
    private const byte TimeWait = 7; // TCP_CONNTRACK_TIME_WAIT
    private const byte Closed = 8; // TCP_CONNTRACK_CLOSE

    // Flows that were there when masquerading ended. Later ones use plain SNAT, and do not depend on the address.
    private HashSet<uint>? _masqueraded;

    /// <summary>Encodes what can go now. Call it once nothing is masqueraded any more.</summary>
    /// <returns>Whether the batch removes the address.</returns>
    public bool Retire(Rtnetlink links, ConntrackSocket conntrack, int link, RtnetlinkBatch batch)
    {
        List<AddressEntry> addresses =
            [.. links.GetAddresses(link).Where(static entry => entry.Address.AddressFamily == AddressFamily.InterNetwork)];
        if (addresses.Count == 0)
        {
            return false;
        }

        foreach (RouteEntry route in links.GetRoutes().Concat(links.GetRoutes(RoutingEntry.LocalTable))
            .Where(route => RoutingEntry.IsOfAddress(route, link)))
        {
            batch.DeleteRoute(route, ignoreMissing: true);
        }

        HashSet<uint> open =
        [
            .. conntrack.GetFlows(new ConntrackFilter { StatusSet = ConntrackStatus.SourceNat })
                .Where(flow => flow.TcpState is not (TimeWait or Closed)
                && addresses.Exists(entry => entry.Address.Equals(flow.Reply.Destination)))
                .Select(static flow => flow.Id),
        ];
        (_masqueraded ??= open).IntersectWith(open);
        if (_masqueraded.Count > 0)
        {
            return false;
        }

        _masqueraded = null;
        addresses.ForEach(entry => batch.DeleteAddress(entry, ignoreMissing: true));
        return true;
    }
}
