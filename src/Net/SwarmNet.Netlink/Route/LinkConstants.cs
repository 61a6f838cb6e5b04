namespace SwarmNet.Netlink.Route;

/// <summary>Numbers of the kinds of links in linux/if_link.h, if_tunnel.h, ip6_tunnel.h and if_tun.h; a test compares them with the headers.</summary>
internal static class LinkConstants
{
    internal const ushort IFLA_VLAN_ID = 1;
    internal const ushort IFLA_VLAN_FLAGS = 2;
    internal const ushort IFLA_VLAN_EGRESS_QOS = 3;
    internal const ushort IFLA_VLAN_INGRESS_QOS = 4;
    internal const ushort IFLA_VLAN_PROTOCOL = 5;
    internal const ushort IFLA_VLAN_QOS_MAPPING = 1;

    internal const ushort IFLA_IPVLAN_MODE = 1;
    internal const ushort IFLA_IPVLAN_FLAGS = 2;

    internal const ushort IFLA_VRF_TABLE = 1;

    internal const ushort IFLA_BOND_MODE = 1;
    internal const ushort IFLA_BOND_ACTIVE_SLAVE = 2;
    internal const ushort IFLA_BOND_MIIMON = 3;
    internal const ushort IFLA_BOND_UPDELAY = 4;
    internal const ushort IFLA_BOND_DOWNDELAY = 5;
    internal const ushort IFLA_BOND_ARP_INTERVAL = 7;
    internal const ushort IFLA_BOND_ARP_IP_TARGET = 8;
    internal const ushort IFLA_BOND_ARP_VALIDATE = 9;
    internal const ushort IFLA_BOND_PRIMARY = 11;
    internal const ushort IFLA_BOND_XMIT_HASH_POLICY = 14;
    internal const ushort IFLA_BOND_MIN_LINKS = 18;
    internal const ushort IFLA_BOND_PACKETS_PER_SLAVE = 20;
    internal const ushort IFLA_BOND_AD_LACP_RATE = 21;
    internal const ushort IFLA_BOND_AD_INFO = 23;
    internal const ushort IFLA_BOND_AD_ACTOR_SYSTEM = 26;
    internal const ushort IFLA_BOND_TLB_DYNAMIC_LB = 27;
    internal const ushort IFLA_BOND_PEER_NOTIF_DELAY = 28;
    internal const ushort IFLA_BOND_AD_LACP_ACTIVE = 29;
    internal const ushort IFLA_BOND_MISSED_MAX = 30;

    internal const ushort IFLA_BOND_SLAVE_STATE = 1;
    internal const ushort IFLA_BOND_SLAVE_MII_STATUS = 2;
    internal const ushort IFLA_BOND_SLAVE_LINK_FAILURE_COUNT = 3;
    internal const ushort IFLA_BOND_SLAVE_PERM_HWADDR = 4;

    internal const ushort IFLA_GRE_LINK = 1;
    internal const ushort IFLA_GRE_IFLAGS = 2;
    internal const ushort IFLA_GRE_OFLAGS = 3;
    internal const ushort IFLA_GRE_IKEY = 4;
    internal const ushort IFLA_GRE_OKEY = 5;
    internal const ushort IFLA_GRE_LOCAL = 6;
    internal const ushort IFLA_GRE_REMOTE = 7;
    internal const ushort IFLA_GRE_TTL = 8;
    internal const ushort IFLA_GRE_TOS = 9;
    internal const ushort IFLA_GRE_PMTUDISC = 10;
    internal const ushort IFLA_GRE_ENCAP_LIMIT = 11;
    internal const ushort IFLA_GRE_FLOWINFO = 12;
    internal const ushort IFLA_GRE_FLAGS = 13;
    internal const ushort IFLA_GRE_ENCAP_TYPE = 14;
    internal const ushort IFLA_GRE_ENCAP_FLAGS = 15;
    internal const ushort IFLA_GRE_ENCAP_SPORT = 16;
    internal const ushort IFLA_GRE_ENCAP_DPORT = 17;
    internal const ushort IFLA_GRE_COLLECT_METADATA = 18;
    internal const ushort IFLA_GRE_IGNORE_DF = 19;
    internal const ushort IFLA_GRE_FWMARK = 20;
    internal const ushort IFLA_GRE_ERSPAN_VER = 22;
    internal const uint IP6_TNL_F_IGN_ENCAP_LIMIT = 1;

    internal const ushort IFLA_GENEVE_ID = 1;
    internal const ushort IFLA_GENEVE_REMOTE = 2;
    internal const ushort IFLA_GENEVE_TTL = 3;
    internal const ushort IFLA_GENEVE_TOS = 4;
    internal const ushort IFLA_GENEVE_PORT = 5;
    internal const ushort IFLA_GENEVE_COLLECT_METADATA = 6;
    internal const ushort IFLA_GENEVE_REMOTE6 = 7;
    internal const ushort IFLA_GENEVE_UDP_CSUM = 8;
    internal const ushort IFLA_GENEVE_UDP_ZERO_CSUM6_TX = 9;
    internal const ushort IFLA_GENEVE_UDP_ZERO_CSUM6_RX = 10;
    internal const ushort IFLA_GENEVE_LABEL = 11;
    internal const ushort IFLA_GENEVE_TTL_INHERIT = 12;
    internal const ushort IFLA_GENEVE_DF = 13;

    internal const ushort IFLA_TUN_OWNER = 1;
    internal const ushort IFLA_TUN_GROUP = 2;
    internal const ushort IFLA_TUN_TYPE = 3;
    internal const ushort IFLA_TUN_PI = 4;
    internal const ushort IFLA_TUN_VNET_HDR = 5;
    internal const ushort IFLA_TUN_PERSIST = 6;
    internal const ushort IFLA_TUN_MULTI_QUEUE = 7;
    internal const int IFF_TUN = 1;
    internal const int IFF_TAP = 2;
    internal const int IFF_MULTI_QUEUE = 0x100;
    internal const int IFF_NO_PI = 0x1000;
    internal const int IFF_VNET_HDR = 0x4000;
    internal const int TUNSETIFF = 0x400454ca;
    internal const int TUNSETPERSIST = 0x400454cb;
    internal const int TUNSETOWNER = 0x400454cc;
    internal const int TUNSETGROUP = 0x400454ce;
}
