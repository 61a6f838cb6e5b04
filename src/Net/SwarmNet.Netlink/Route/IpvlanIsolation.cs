namespace SwarmNet.Netlink.Route;

/// <summary>Who talks to whom among the ipvlan links of one underlying link (<c>linux/if_link.h</c> IPVLAN_F_*).</summary>
public enum IpvlanIsolation : ushort
{
    /// <summary>Directly.</summary>
    Bridge = 0,

    /// <summary>They do not talk to each other.</summary>
    Private = 1,

    /// <summary>Through a switch outside that sends frames back.</summary>
    Vepa = 2,
}
