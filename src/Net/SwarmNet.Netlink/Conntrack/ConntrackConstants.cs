namespace SwarmNet.Netlink.Conntrack;

/// <summary>Numbers of <c>linux/netfilter/nfnetlink_conntrack.h</c>.</summary>
internal static class ConntrackConstants
{
    internal const byte IPCTNL_MSG_CT_NEW = 0;
    internal const byte IPCTNL_MSG_CT_GET = 1;
    internal const byte IPCTNL_MSG_CT_DELETE = 2;
    internal const byte IPCTNL_MSG_CT_GET_STATS = 5;

    internal const ushort CTA_STATS_GLOBAL_ENTRIES = 1;

    internal const ushort CTA_TUPLE_ORIG = 1;
    internal const ushort CTA_TUPLE_REPLY = 2;
    internal const ushort CTA_STATUS = 3;
    internal const ushort CTA_PROTOINFO = 4;
    internal const ushort CTA_NAT_SRC = 6;
    internal const ushort CTA_TIMEOUT = 7;
    internal const ushort CTA_MARK = 8;
    internal const ushort CTA_COUNTERS_ORIG = 9;
    internal const ushort CTA_COUNTERS_REPLY = 10;
    internal const ushort CTA_ID = 12;
    internal const ushort CTA_NAT_DST = 13;
    internal const ushort CTA_ZONE = 18;
    internal const ushort CTA_MARK_MASK = 21;
    internal const ushort CTA_FILTER = 25;
    internal const ushort CTA_STATUS_MASK = 26;

    internal const ushort CTA_FILTER_ORIG_FLAGS = 1;

    internal const ushort CTA_TUPLE_IP = 1;
    internal const ushort CTA_TUPLE_PROTO = 2;
    internal const ushort CTA_TUPLE_ZONE = 3;

    internal const ushort CTA_IP_V4_SRC = 1;
    internal const ushort CTA_IP_V4_DST = 2;
    internal const ushort CTA_IP_V6_SRC = 3;
    internal const ushort CTA_IP_V6_DST = 4;

    internal const ushort CTA_PROTO_NUM = 1;
    internal const ushort CTA_PROTO_SRC_PORT = 2;
    internal const ushort CTA_PROTO_DST_PORT = 3;
    internal const ushort CTA_PROTO_ICMP_ID = 4;
    internal const ushort CTA_PROTO_ICMP_TYPE = 5;
    internal const ushort CTA_PROTO_ICMP_CODE = 6;
    internal const ushort CTA_PROTO_ICMPV6_ID = 7;
    internal const ushort CTA_PROTO_ICMPV6_TYPE = 8;
    internal const ushort CTA_PROTO_ICMPV6_CODE = 9;

    internal const ushort CTA_PROTOINFO_TCP = 1;
    internal const ushort CTA_PROTOINFO_TCP_STATE = 1;
    internal const ushort CTA_PROTOINFO_TCP_FLAGS_ORIGINAL = 4;
    internal const ushort CTA_PROTOINFO_TCP_FLAGS_REPLY = 5;
    internal const byte IP_CT_TCP_FLAG_BE_LIBERAL = 8;
    internal const byte IP_CT_TCP_FLAG_DATA_UNACKNOWLEDGED = 0x10;
    internal const byte IP_CT_TCP_FLAG_MAXACK_SET = 0x20;

    internal const ushort CTA_NAT_V4_MINIP = 1;
    internal const ushort CTA_NAT_PROTO = 3;
    internal const ushort CTA_NAT_V6_MINIP = 4;
    internal const ushort CTA_PROTONAT_PORT_MIN = 1;

    internal const int NFNLGRP_CONNTRACK_NEW = 1;
    internal const int NFNLGRP_CONNTRACK_UPDATE = 2;
    internal const int NFNLGRP_CONNTRACK_DESTROY = 3;

    internal const ushort CTA_COUNTERS_PACKETS = 1;
    internal const ushort CTA_COUNTERS_BYTES = 2;

    internal const byte IPPROTO_ICMP = 1;
    internal const byte IPPROTO_TCP = 6;
    internal const byte IPPROTO_ICMPV6 = 58;

    internal static ushort MessageType(byte message) => (ushort)((NfTables.NfConstants.NFNL_SUBSYS_CTNETLINK << 8) | message);
}
