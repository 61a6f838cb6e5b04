using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>
/// Notifications about the flows of one namespace (<c>conntrack -E</c>). With net.netfilter.nf_conntrack_events = 2, the default since
/// Linux 5.19, the kernel tells nothing of flows that began while nobody listened; with 1 it tells of all, with 0 of none.
/// </summary>
public sealed class ConntrackMonitor : NetlinkMonitor<ConntrackEvent>
{
    private ConntrackMonitor(NetlinkSubscription subscription, ConntrackFilter filter)
        : base(subscription, (in message, out value) => ConntrackEvent.TryParse(message, filter, out value), ConntrackEvent.Overrun)
    {
    }

    /// <summary>Starts to listen in <paramref name="ns"/>, or in the namespace of the process.</summary>
    /// <param name="groups">What to listen to.</param>
    /// <param name="ns">The namespace; need not be kept open.</param>
    /// <param name="filter">Which flows. The others are skipped by the reader, so they take room in the buffer too.</param>
    /// <param name="receiveBufferBytes">Size of the kernel's buffer, in which notifications wait for the reader.</param>
    public static ConntrackMonitor Open(
        ConntrackGroups groups, NetworkNamespace? ns = null, ConntrackFilter filter = default, int receiveBufferBytes = 1024 * 1024)
    {
        (ConntrackGroups Group, int Number)[] all =
        [
            (ConntrackGroups.New, NFNLGRP_CONNTRACK_NEW),
            (ConntrackGroups.Update, NFNLGRP_CONNTRACK_UPDATE),
            (ConntrackGroups.Destroy, NFNLGRP_CONNTRACK_DESTROY),
        ];
        int[] numbers = [.. all.Where(one => (groups & one.Group) != 0).Select(static one => one.Number)];
        return new ConntrackMonitor(NetlinkSubscription.Open(NETLINK_NETFILTER, numbers, ns, receiveBufferBytes), filter);
    }
}
