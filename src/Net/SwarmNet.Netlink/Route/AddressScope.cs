namespace SwarmNet.Netlink.Route;

/// <summary>Where an address is valid, or how far away the destination of a route is (<c>linux/rtnetlink.h</c> RT_SCOPE_*).</summary>
public enum AddressScope : byte
{
    /// <summary>Anywhere; ip(8) calls it global.</summary>
    Universe = 0,

    /// <summary>Within the site.</summary>
    Site = 200,

    /// <summary>On the attached link.</summary>
    Link = 253,

    /// <summary>On this host.</summary>
    Host = 254,

    /// <summary>The destination does not exist.</summary>
    Nowhere = 255,
}
