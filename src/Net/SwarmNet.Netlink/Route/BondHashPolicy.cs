namespace SwarmNet.Netlink.Route;

/// <summary>What a bond hashes to choose a port (<c>linux/if_bonding.h</c> BOND_XMIT_POLICY_*).</summary>
public enum BondHashPolicy : byte
{
    /// <summary>Ethernet addresses.</summary>
    Layer2 = 0,

    /// <summary>IP addresses and ports.</summary>
    Layer34 = 1,

    /// <summary>Ethernet and IP addresses.</summary>
    Layer23 = 2,

    /// <summary>As <see cref="Layer23"/>, inside of tunnels.</summary>
    Encapsulated23 = 3,

    /// <summary>As <see cref="Layer34"/>, inside of tunnels.</summary>
    Encapsulated34 = 4,

    /// <summary>VLAN and source address.</summary>
    VlanAndSource = 5,
}
