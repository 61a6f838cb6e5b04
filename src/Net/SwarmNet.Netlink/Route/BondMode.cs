namespace SwarmNet.Netlink.Route;

/// <summary>How a bond uses its ports (<c>linux/if_bonding.h</c> BOND_MODE_*).</summary>
public enum BondMode : byte
{
    /// <summary>In turn.</summary>
    RoundRobin = 0,

    /// <summary>One, and another when that fails.</summary>
    ActiveBackup = 1,

    /// <summary>By a hash.</summary>
    Xor = 2,

    /// <summary>All for every frame.</summary>
    Broadcast = 3,

    /// <summary>By a hash, as agreed with the switch (IEEE 802.3ad).</summary>
    Lacp = 4,

    /// <summary>Sends by their load, receives by one.</summary>
    TransmitBalancing = 5,

    /// <summary>Sends and, by way of ARP, receives by their load.</summary>
    AdaptiveBalancing = 6,
}
