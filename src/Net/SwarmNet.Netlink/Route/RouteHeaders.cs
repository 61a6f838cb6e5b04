using System.Runtime.InteropServices;

namespace SwarmNet.Netlink.Route;

#pragma warning disable CS0649, CS8981, IDE1006 // header names; some fields are only ever written by the kernel

/// <summary><c>struct ifinfomsg</c>, linux/rtnetlink.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ifinfomsg
{
    internal byte ifi_family;
    internal byte __ifi_pad;
    internal ushort ifi_type;
    internal int ifi_index;
    internal uint ifi_flags;
    internal uint ifi_change;
}

/// <summary><c>struct ifaddrmsg</c>, linux/if_addr.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ifaddrmsg
{
    internal byte ifa_family;
    internal byte ifa_prefixlen;
    internal byte ifa_flags;
    internal byte ifa_scope;
    internal uint ifa_index;
}

/// <summary><c>struct ifa_cacheinfo</c>, linux/if_addr.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ifa_cacheinfo
{
    internal uint ifa_prefered;
    internal uint ifa_valid;
    internal uint cstamp;
    internal uint tstamp;
}

/// <summary><c>struct rtmsg</c>, linux/rtnetlink.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct rtmsg
{
    internal byte rtm_family;
    internal byte rtm_dst_len;
    internal byte rtm_src_len;
    internal byte rtm_tos;
    internal byte rtm_table;
    internal byte rtm_protocol;
    internal byte rtm_scope;
    internal byte rtm_type;
    internal uint rtm_flags;
}

/// <summary><c>struct ndmsg</c>, linux/neighbour.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ndmsg
{
    internal byte ndm_family;
    internal byte ndm_pad1;
    internal ushort ndm_pad2;
    internal int ndm_ifindex;
    internal ushort ndm_state;
    internal byte ndm_flags;
    internal byte ndm_type;
}

/// <summary><c>struct fib_rule_hdr</c>, linux/fib_rules.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct fib_rule_hdr
{
    internal byte family;
    internal byte dst_len;
    internal byte src_len;
    internal byte tos;
    internal byte table;
    internal byte res1;
    internal byte res2;
    internal byte action;
    internal uint flags;
}

/// <summary><c>struct rtnexthop</c>, linux/rtnetlink.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct rtnexthop
{
    internal ushort rtnh_len;
    internal byte rtnh_flags;
    internal byte rtnh_hops;
    internal int rtnh_ifindex;
}

/// <summary><c>struct rta_cacheinfo</c>, linux/rtnetlink.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct rta_cacheinfo
{
    internal uint rta_clntref;
    internal uint rta_lastuse;
    internal int rta_expires;
    internal uint rta_error;
    internal uint rta_used;
    internal uint rta_id;
    internal uint rta_ts;
    internal uint rta_tsage;
}

/// <summary><c>struct fib_rule_uid_range</c>, linux/fib_rules.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct fib_rule_uid_range
{
    internal uint start;
    internal uint end;
}

/// <summary><c>struct fib_rule_port_range</c>, linux/fib_rules.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct fib_rule_port_range
{
    internal ushort start;
    internal ushort end;
}

/// <summary><c>struct nhmsg</c>, linux/nexthop.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct nhmsg
{
    internal byte nh_family;
    internal byte nh_scope;
    internal byte nh_protocol;
    internal byte resvd;
    internal uint nh_flags;
}

/// <summary><c>struct nexthop_grp</c>, linux/nexthop.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct nexthop_grp
{
    internal uint id;
    internal byte weight;
    internal byte resvd1;
    internal ushort resvd2;
}

/// <summary><c>struct bridge_vlan_info</c>, linux/if_bridge.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct bridge_vlan_info
{
    internal ushort flags;
    internal ushort vid;
}
