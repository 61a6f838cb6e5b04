namespace SwarmNet.Netlink.Route;

/// <summary>What a route does with a packet (<c>linux/rtnetlink.h</c> RTN_*).</summary>
public enum RouteType : byte
{
    /// <summary>Not stated.</summary>
    Unspecified = 0,

    /// <summary>Forwards it.</summary>
    Unicast = 1,

    /// <summary>Delivers it to this host.</summary>
    Local = 2,

    /// <summary>Delivers it here and broadcasts it.</summary>
    Broadcast = 3,

    /// <summary>Delivers it here, to an anycast address.</summary>
    Anycast = 4,

    /// <summary>Routes it as multicast.</summary>
    Multicast = 5,

    /// <summary>Drops it silently.</summary>
    Blackhole = 6,

    /// <summary>Rejects it as unreachable.</summary>
    Unreachable = 7,

    /// <summary>Rejects it as prohibited.</summary>
    Prohibit = 8,

    /// <summary>Continues with the next rule.</summary>
    Throw = 9,
}
