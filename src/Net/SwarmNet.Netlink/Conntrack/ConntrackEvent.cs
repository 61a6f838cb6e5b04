using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>A change of a flow, or the word that some were lost.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Flow">
/// The flow; <c>default</c> after a loss. The kernel tells the TCP state only when it has changed, and counters only at the end.
/// </param>
public readonly record struct ConntrackEvent(ConntrackEventKind Kind, ConntrackFlow Flow)
{
    /// <summary>Notifications were lost.</summary>
    public static ConntrackEvent Overrun => new(ConntrackEventKind.Overrun, default);

    /// <summary>Reads a notification; false when it is of another kind or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, out ConntrackEvent value) => TryParse(message, default, out value);

    /// <summary>Allocates nothing for a flow that the filter does not match.</summary>
    internal static bool TryParse(in NetlinkMessage message, in ConntrackFilter filter, out ConntrackEvent value)
    {
        value = default;
        if (!ConntrackFlowView.TryCreate(message, out ConntrackFlowView view) || !filter.Matches(view))
        {
            return false;
        }

        ConntrackEventKind kind = message.Type == MessageType(IPCTNL_MSG_CT_DELETE) ? ConntrackEventKind.Destroy
            : (message.Flags & NetlinkFlags.Create) != 0 ? ConntrackEventKind.New
            : ConntrackEventKind.Update;
        value = new ConntrackEvent(kind, view.ToFlow());
        return true;
    }
}
