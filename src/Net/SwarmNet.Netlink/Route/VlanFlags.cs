namespace SwarmNet.Netlink.Route;

/// <summary>Settings of a VLAN link (<c>linux/if_vlan.h</c> VLAN_FLAG_*).</summary>
[Flags]
public enum VlanFlags : uint
{
    /// <summary>None.</summary>
    None = 0,

    /// <summary>Those who listen on the link see frames without the tag.</summary>
    ReorderHeader = 1,

    /// <summary>Announces the VLAN by GVRP.</summary>
    Gvrp = 2,

    /// <summary>Stays up when the underlying link is taken down.</summary>
    LooseBinding = 4,

    /// <summary>Announces the VLAN by MVRP.</summary>
    Mvrp = 8,

    /// <summary>On a bridge: has carrier while a port of that VLAN has.</summary>
    BridgeBinding = 16,
}
