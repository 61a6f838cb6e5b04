namespace SwarmNet.Netlink.Route;

/// <summary>The flags of an address (<c>linux/if_addr.h</c> IFA_F_*).</summary>
[Flags]
public enum AddressFlags : uint
{
    /// <summary>No flag.</summary>
    None = 0,

    /// <summary>IPv4: not the first of its subnet. IPv6: temporary.</summary>
    Secondary = 1 << 0,

    /// <summary>No duplicate address detection.</summary>
    NoDad = 1 << 1,

    /// <summary>Usable during duplicate address detection.</summary>
    Optimistic = 1 << 2,

    /// <summary>Another host has it.</summary>
    DadFailed = 1 << 3,

    /// <summary>A Mobile IPv6 home address.</summary>
    HomeAddress = 1 << 4,

    /// <summary>Its preferred lifetime is over.</summary>
    Deprecated = 1 << 5,

    /// <summary>Duplicate address detection has not ended.</summary>
    Tentative = 1 << 6,

    /// <summary>It does not expire.</summary>
    Permanent = 1 << 7,

    /// <summary>The kernel derives temporary addresses from it.</summary>
    ManageTemporary = 1 << 8,

    /// <summary>The kernel adds no route for its prefix.</summary>
    NoPrefixRoute = 1 << 9,

    /// <summary>Joins this multicast group.</summary>
    AutoJoin = 1 << 10,

    /// <summary>Generated as in RFC 7217.</summary>
    StablePrivacy = 1 << 11,
}
