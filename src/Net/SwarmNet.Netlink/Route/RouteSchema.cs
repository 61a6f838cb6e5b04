using SwarmNet.Netlink.Route.TrafficControl;
using static SwarmNet.Netlink.Route.LinkConstants;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>The attributes of rtnetlink requests, for error messages.</summary>
internal static class RouteSchema
{
    private static readonly NetlinkAttributeSet _vxlan = new NetlinkAttributeSet()
        .With(IFLA_VXLAN_ID)
        .With(IFLA_VXLAN_GROUP)
        .With(IFLA_VXLAN_LINK)
        .With(IFLA_VXLAN_LOCAL)
        .With(IFLA_VXLAN_TTL)
        .With(IFLA_VXLAN_TOS)
        .With(IFLA_VXLAN_LEARNING)
        .With(IFLA_VXLAN_AGEING)
        .With(IFLA_VXLAN_LIMIT)
        .With(IFLA_VXLAN_PORT_RANGE)
        .With(IFLA_VXLAN_PROXY)
        .With(IFLA_VXLAN_RSC)
        .With(IFLA_VXLAN_L2MISS)
        .With(IFLA_VXLAN_L3MISS)
        .With(IFLA_VXLAN_PORT)
        .With(IFLA_VXLAN_GROUP6)
        .With(IFLA_VXLAN_LOCAL6)
        .With(IFLA_VXLAN_UDP_CSUM)
        .With(IFLA_VXLAN_UDP_ZERO_CSUM6_TX)
        .With(IFLA_VXLAN_UDP_ZERO_CSUM6_RX)
        .With(IFLA_VXLAN_GBP)
        .With(IFLA_VXLAN_COLLECT_METADATA)
        .With(IFLA_VXLAN_TTL_INHERIT)
        .With(IFLA_VXLAN_DF);

    private static readonly NetlinkAttributeSet _bridge = new NetlinkAttributeSet()
        .With(IFLA_BR_AGEING_TIME)
        .With(IFLA_BR_STP_STATE)
        .With(IFLA_BR_VLAN_FILTERING)
        .With(IFLA_BR_GROUP_FWD_MASK)
        .With(IFLA_BR_MCAST_SNOOPING)
        .With(IFLA_BR_NF_CALL_IPTABLES)
        .With(IFLA_BR_NF_CALL_IP6TABLES)
        .With(IFLA_BR_VLAN_DEFAULT_PVID);

    private static readonly NetlinkAttributeSet _bridgePort = new NetlinkAttributeSet()
        .With(IFLA_BRPORT_STATE)
        .With(IFLA_BRPORT_MODE)
        .With(IFLA_BRPORT_LEARNING)
        .With(IFLA_BRPORT_UNICAST_FLOOD)
        .With(IFLA_BRPORT_PROXYARP)
        .With(IFLA_BRPORT_MCAST_FLOOD)
        .With(IFLA_BRPORT_BCAST_FLOOD)
        .With(IFLA_BRPORT_NEIGH_SUPPRESS)
        .With(IFLA_BRPORT_ISOLATED);

    private static readonly NetlinkAttributeSet _vethPeer = AddLink(new NetlinkAttributeSet(headerBytes: 16));

    private static readonly NetlinkAttributeSet _veth = new NetlinkAttributeSet()
        .With(VETH_INFO_PEER, _vethPeer);

    private static readonly NetlinkAttributeSet _macvlan = new NetlinkAttributeSet()
        .With(IFLA_MACVLAN_MODE);

    private static readonly NetlinkAttributeSet _linkInfo = new NetlinkAttributeSet()
        .With(IFLA_INFO_KIND)
        .AddSelected(IFLA_INFO_DATA, nameof(IFLA_INFO_DATA), IFLA_INFO_KIND, DataOf)
        .With(IFLA_INFO_SLAVE_KIND)
        .With(IFLA_INFO_SLAVE_DATA, _bridgePort);

    private static readonly NetlinkAttributeSet _link = AddLink(new NetlinkAttributeSet(headerBytes: 16))
        .With(IFLA_LINKINFO, _linkInfo)
        .With(IFLA_AF_SPEC)
        .With(IFLA_EXT_MASK)
        .With(IFLA_PROTINFO, _bridgePort);

    private static readonly NetlinkAttributeSet _address = new NetlinkAttributeSet(headerBytes: 8)
        .With(IFA_ADDRESS)
        .With(IFA_LOCAL)
        .With(IFA_LABEL)
        .With(IFA_BROADCAST)
        .With(IFA_CACHEINFO)
        .With(IFA_FLAGS);

    private static readonly NetlinkAttributeSet _route = new NetlinkAttributeSet(headerBytes: 12)
        .With(RTA_DST)
        .With(RTA_SRC)
        .With(RTA_OIF)
        .With(RTA_GATEWAY)
        .With(RTA_PRIORITY)
        .With(RTA_PREFSRC)
        .With(RTA_TABLE)
        .With(RTA_METRICS)
        .With(RTA_MULTIPATH)
        .With(RTA_VIA)
        .With(RTA_PREF)
        .With(RTA_ENCAP_TYPE)
        .With(RTA_ENCAP)
        .With(RTA_EXPIRES)
        .With(RTA_NH_ID);

    private static readonly NetlinkAttributeSet _nextHop = new NetlinkAttributeSet(headerBytes: 8)
        .With(NHA_ID)
        .With(NHA_GROUP)
        .With(NHA_GROUP_TYPE)
        .With(NHA_BLACKHOLE)
        .With(NHA_OIF)
        .With(NHA_GATEWAY)
        .With(NHA_ENCAP)
        .With(NHA_FDB)
        .With(NHA_RES_GROUP);

    private static readonly NetlinkAttributeSet _rule = new NetlinkAttributeSet(headerBytes: 12)
        .With(FRA_DST)
        .With(FRA_SRC)
        .With(FRA_IIFNAME)
        .With(FRA_PRIORITY)
        .With(FRA_FWMARK)
        .With(FRA_TABLE)
        .With(FRA_FWMASK)
        .With(FRA_OIFNAME)
        .With(FRA_GOTO)
        .With(FRA_SUPPRESS_IFGROUP)
        .With(FRA_SUPPRESS_PREFIXLEN)
        .With(FRA_L3MDEV)
        .With(FRA_UID_RANGE)
        .With(FRA_PROTOCOL)
        .With(FRA_IP_PROTO)
        .With(FRA_SPORT_RANGE)
        .With(FRA_DPORT_RANGE);

    private static readonly NetlinkAttributeSet _neighbour = new NetlinkAttributeSet(headerBytes: 12)
        .With(NDA_DST)
        .With(NDA_LLADDR)
        .With(NDA_VLAN)
        .With(NDA_PORT)
        .With(NDA_VNI)
        .With(NDA_IFINDEX)
        .With(NDA_MASTER);

    private static readonly NetlinkAttributeSet _namespaceId = new NetlinkAttributeSet(RtGenMsgLength)
        .With(NETNSA_NSID)
        .With(NETNSA_PID)
        .With(NETNSA_FD);

    internal static NetlinkAttributeSet? Of(ushort messageType) => messageType switch
    {
        RTM_NEWLINK or RTM_DELLINK or RTM_GETLINK or RTM_SETLINK => _link,
        RTM_NEWADDR or RTM_DELADDR or RTM_GETADDR => _address,
        RTM_NEWROUTE or RTM_DELROUTE or RTM_GETROUTE => _route,
        RTM_NEWNEIGH or RTM_DELNEIGH or RTM_GETNEIGH => _neighbour,
        RTM_NEWRULE or RTM_DELRULE or RTM_GETRULE => _rule,
        RTM_NEWNEXTHOP or RTM_DELNEXTHOP or RTM_GETNEXTHOP => _nextHop,
        RTM_NEWNSID or RTM_DELNSID or RTM_GETNSID => _namespaceId,
        >= RTM_NEWQDISC and <= RTM_GETTFILTER => TcSchema.Message,
        _ => null,
    };

    private static NetlinkAttributeSet? DataOf(string kind) => kind switch
    {
        "vxlan" => _vxlan,
        "bridge" => _bridge,
        "veth" => _veth,
        "macvlan" => _macvlan,
        "ipvlan" => new NetlinkAttributeSet().With(IFLA_IPVLAN_MODE).With(IFLA_IPVLAN_FLAGS),
        "vrf" => new NetlinkAttributeSet().With(IFLA_VRF_TABLE),
        "vlan" => new NetlinkAttributeSet()
            .With(IFLA_VLAN_ID).With(IFLA_VLAN_FLAGS).With(IFLA_VLAN_EGRESS_QOS).With(IFLA_VLAN_INGRESS_QOS)
            .With(IFLA_VLAN_PROTOCOL),
        "bond" => new NetlinkAttributeSet()
            .With(IFLA_BOND_MODE).With(IFLA_BOND_MIIMON).With(IFLA_BOND_UPDELAY).With(IFLA_BOND_DOWNDELAY)
            .With(IFLA_BOND_ARP_INTERVAL).With(IFLA_BOND_ARP_IP_TARGET).With(IFLA_BOND_PRIMARY).With(IFLA_BOND_XMIT_HASH_POLICY)
            .With(IFLA_BOND_MIN_LINKS).With(IFLA_BOND_AD_LACP_RATE),
        "geneve" => new NetlinkAttributeSet()
            .With(IFLA_GENEVE_ID).With(IFLA_GENEVE_REMOTE).With(IFLA_GENEVE_REMOTE6).With(IFLA_GENEVE_PORT)
            .With(IFLA_GENEVE_LABEL).With(IFLA_GENEVE_DF).With(IFLA_GENEVE_COLLECT_METADATA).With(IFLA_GENEVE_UDP_CSUM)
            .With(IFLA_GENEVE_UDP_ZERO_CSUM6_TX).With(IFLA_GENEVE_UDP_ZERO_CSUM6_RX),
        _ => null,
    };

    private static NetlinkAttributeSet AddLink(NetlinkAttributeSet set) => set
        .With(IFLA_ADDRESS)
        .With(IFLA_IFNAME)
        .With(IFLA_MTU)
        .With(IFLA_LINK)
        .With(IFLA_MASTER)
        .With(IFLA_TXQLEN)
        .With(IFLA_OPERSTATE)
        .With(IFLA_IFALIAS)
        .With(IFLA_GROUP)
        .With(IFLA_NET_NS_FD)
        .With(IFLA_NUM_TX_QUEUES)
        .With(IFLA_NUM_RX_QUEUES)
        .With(IFLA_LINK_NETNSID);
}
