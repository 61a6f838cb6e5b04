namespace SwarmNet.Netlink.Conntrack;

/// <summary>What a <see cref="ConntrackEvent"/> tells.</summary>
public enum ConntrackEventKind
{
    /// <summary>A flow has begun.</summary>
    New,

    /// <summary>Status, mark or TCP state of a flow has changed.</summary>
    Update,

    /// <summary>A flow has ended, or was deleted.</summary>
    Destroy,

    /// <summary>Notifications were lost: list the flows again.</summary>
    Overrun,
}
