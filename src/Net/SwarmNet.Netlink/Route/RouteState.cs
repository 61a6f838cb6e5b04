namespace SwarmNet.Netlink.Route;

/// <summary>How a route or a next hop fares (<c>linux/rtnetlink.h</c> RTNH_F_*).</summary>
[Flags]
public enum RouteState : byte
{
    /// <summary>Nothing to tell.</summary>
    None = 0,

    /// <summary>It is not used.</summary>
    Dead = 1,

    /// <summary>Hardware forwards by it.</summary>
    Offloaded = 8,

    /// <summary>Its link has no carrier.</summary>
    LinkDown = 16,

    /// <summary>Hardware hands its packets to the kernel.</summary>
    Trapped = 64,
}
