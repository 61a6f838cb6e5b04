namespace SwarmNet.Netlink.Route;

/// <summary>The operational state of a link (RFC 2863; <c>linux/if.h</c> IF_OPER_*).</summary>
public enum LinkOperState : byte
{
    /// <summary>The driver reports none, as for <c>lo</c>. The link may work.</summary>
    Unknown = 0,

    /// <summary>A component is missing.</summary>
    NotPresent = 1,

    /// <summary>It cannot pass packets.</summary>
    Down = 2,

    /// <summary>A link that it depends on is down.</summary>
    LowerLayerDown = 3,

    /// <summary>It is in a test mode.</summary>
    Testing = 4,

    /// <summary>It waits for an external event.</summary>
    Dormant = 5,

    /// <summary>It can pass packets.</summary>
    Up = 6,
}
