using System.ComponentModel;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>The flows that a namespace tracks, over a NETLINK_NETFILTER socket that the caller owns.</summary>
[Obsolete("Use ConntrackSocket.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConntrackTable
{
    /// <inheritdoc cref="ConntrackSocket.GetCount"/>
    public static uint Count(NetlinkSocket socket) => new ConntrackSocket(socket).GetCount();

    /// <inheritdoc cref="ConntrackSocket.GetFlows()"/>
    public static List<ConntrackFlow> List(NetlinkSocket socket) => [.. new ConntrackSocket(socket).GetFlows()];

    /// <summary>The flows that any of the filters matches.</summary>
    public static List<ConntrackFlow> List(NetlinkSocket socket, params ReadOnlySpan<ConntrackFilter> filters) =>
        [.. new ConntrackSocket(socket).GetFlows(filters)];

    /// <summary>Deletes the flows that any of the filters matches, and returns their number.</summary>
    public static int Delete(NetlinkSocket socket, params ReadOnlySpan<ConntrackFilter> filters) =>
        new ConntrackSocket(socket).DeleteFlows(filters);
}
