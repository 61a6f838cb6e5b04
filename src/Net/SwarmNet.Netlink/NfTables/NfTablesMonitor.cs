using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;

namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// Notifications about the rules of one namespace, those of other programs included. To follow a table without a gap: open the
/// monitor, read the table by <see cref="NfTablesSocket.GetSnapshot"/>, then read the notifications; read the table again after each
/// <see cref="NfTablesEventKind.Overrun"/>.
/// </summary>
public sealed class NfTablesMonitor : NetlinkMonitor<NfTablesEvent>
{
    private const int NFNLGRP_NFTABLES = 7;

    private NfTablesMonitor(NetlinkSubscription subscription)
        : base(subscription, NfTablesEvent.TryParse, NfTablesEvent.Overrun)
    {
    }

    /// <summary>Starts to listen in <paramref name="ns"/>, or in the namespace of the process.</summary>
    /// <param name="ns">The namespace; need not be kept open.</param>
    /// <param name="receiveBufferBytes">Size of the kernel's buffer, in which notifications wait for the reader.</param>
    public static NfTablesMonitor Open(NetworkNamespace? ns = null, int receiveBufferBytes = 1024 * 1024) =>
        new(NetlinkSubscription.Open(NETLINK_NETFILTER, [NFNLGRP_NFTABLES], ns, receiveBufferBytes));
}
