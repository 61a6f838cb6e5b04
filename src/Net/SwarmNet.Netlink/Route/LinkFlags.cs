namespace SwarmNet.Netlink.Route;

/// <summary>The flags of a link (<c>linux/if.h</c> IFF_*).</summary>
[Flags]
public enum LinkFlags : uint
{
    /// <summary>No flag.</summary>
    None = 0,

    /// <summary>Administratively up.</summary>
    Up = 1 << 0,

    /// <summary>Has a broadcast address.</summary>
    Broadcast = 1 << 1,

    /// <summary>The driver logs more.</summary>
    Debug = 1 << 2,

    /// <summary>A loopback link.</summary>
    Loopback = 1 << 3,

    /// <summary>Has exactly one peer.</summary>
    PointToPoint = 1 << 4,

    /// <summary>Unused by Linux.</summary>
    NoTrailers = 1 << 5,

    /// <summary>Operationally up.</summary>
    Running = 1 << 6,

    /// <summary>Resolves no neighbours.</summary>
    NoArp = 1 << 7,

    /// <summary>Receives all frames.</summary>
    Promiscuous = 1 << 8,

    /// <summary>Receives all multicast frames.</summary>
    AllMulticast = 1 << 9,

    /// <summary>A bond.</summary>
    Master = 1 << 10,

    /// <summary>A port of a bond.</summary>
    Slave = 1 << 11,

    /// <summary>Supports multicast.</summary>
    Multicast = 1 << 12,

    /// <summary>Its media type can be set.</summary>
    PortSelect = 1 << 13,

    /// <summary>Selects its media type itself.</summary>
    AutoMedia = 1 << 14,

    /// <summary>Loses its addresses when it goes down.</summary>
    Dynamic = 1 << 15,

    /// <summary>Has a carrier.</summary>
    LowerUp = 1 << 16,

    /// <summary>Waits for an external event, such as authentication.</summary>
    Dormant = 1 << 17,

    /// <summary>Echoes the frames that it sends.</summary>
    Echo = 1 << 18,
}
