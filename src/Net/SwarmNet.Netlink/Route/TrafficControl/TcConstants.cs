namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Numbers of linux/rtnetlink.h, pkt_sched.h, pkt_cls.h, gen_stats.h and tc_act/; a test compares them with the headers.</summary>
internal static class TcConstants
{
    internal const ushort TCA_KIND = 1;
    internal const ushort TCA_OPTIONS = 2;
    internal const ushort TCA_STATS = 3;
    internal const ushort TCA_XSTATS = 4;
    internal const ushort TCA_STATS2 = 7;
    internal const ushort TCA_PAD = 9;
    internal const ushort TCA_CHAIN = 11;
    internal const ushort TCA_HW_OFFLOAD = 12;
    internal const ushort TCA_EXT_WARN_MSG = 16;

    internal const ushort TCA_STATS_BASIC = 1;
    internal const ushort TCA_STATS_QUEUE = 3;
    internal const ushort TCA_STATS_PKT64 = 8;

    internal const uint TC_H_ROOT = 0xffffffff;
    internal const uint TC_H_INGRESS = 0xfffffff1;
    internal const uint TC_H_MIN_INGRESS = 0xfff2;
    internal const uint TC_H_MIN_EGRESS = 0xfff3;
    internal const byte TC_LINKLAYER_ETHERNET = 1;
    internal const byte TC_LINKLAYER_ATM = 2;
    internal const byte TC_LINKLAYER_MASK = 15;
    internal const int TC_RTAB_SIZE = 0x400;

    internal const uint TC_HTB_PROTOVER = 3;
    internal const uint TC_HTB_NUMPRIO = 8;
    internal const ushort TCA_HTB_PARMS = 1;
    internal const ushort TCA_HTB_INIT = 2;
    internal const ushort TCA_HTB_DIRECT_QLEN = 5;
    internal const ushort TCA_HTB_RATE64 = 6;
    internal const ushort TCA_HTB_CEIL64 = 7;
    internal const ushort TCA_HTB_PAD = 8;

    internal const ushort TCA_TBF_PARMS = 1;
    internal const ushort TCA_TBF_RATE64 = 4;
    internal const ushort TCA_TBF_PRATE64 = 5;
    internal const ushort TCA_TBF_PAD = 8;

    internal const ushort TCA_FQ_CODEL_TARGET = 1;
    internal const ushort TCA_FQ_CODEL_LIMIT = 2;
    internal const ushort TCA_FQ_CODEL_INTERVAL = 3;
    internal const ushort TCA_FQ_CODEL_ECN = 4;
    internal const ushort TCA_FQ_CODEL_FLOWS = 5;
    internal const ushort TCA_FQ_CODEL_QUANTUM = 6;
    internal const ushort TCA_FQ_CODEL_CE_THRESHOLD = 7;
    internal const ushort TCA_FQ_CODEL_DROP_BATCH_SIZE = 8;
    internal const ushort TCA_FQ_CODEL_MEMORY_LIMIT = 9;
    internal const ushort TCA_FQ_CODEL_CE_THRESHOLD_SELECTOR = 10;
    internal const ushort TCA_FQ_CODEL_CE_THRESHOLD_MASK = 11;

    internal const ushort TCA_NETEM_CORR = 1;
    internal const ushort TCA_NETEM_REORDER = 3;
    internal const ushort TCA_NETEM_CORRUPT = 4;
    internal const ushort TCA_NETEM_RATE = 6;
    internal const ushort TCA_NETEM_ECN = 7;
    internal const ushort TCA_NETEM_RATE64 = 8;
    internal const ushort TCA_NETEM_PAD = 9;
    internal const ushort TCA_NETEM_LATENCY64 = 10;
    internal const ushort TCA_NETEM_JITTER64 = 11;

    internal const uint TCA_CLS_FLAGS_SKIP_HW = 1;
    internal const uint TCA_CLS_FLAGS_SKIP_SW = 2;

    internal const ushort TCA_BPF_ACT = 1;
    internal const ushort TCA_BPF_CLASSID = 3;
    internal const ushort TCA_BPF_FD = 6;
    internal const ushort TCA_BPF_NAME = 7;
    internal const ushort TCA_BPF_FLAGS = 8;
    internal const ushort TCA_BPF_FLAGS_GEN = 9;
    internal const ushort TCA_BPF_TAG = 10;
    internal const ushort TCA_BPF_ID = 11;
    internal const uint TCA_BPF_FLAG_ACT_DIRECT = 1;

    internal const ushort TCA_U32_CLASSID = 1;
    internal const ushort TCA_U32_HASH = 2;
    internal const ushort TCA_U32_SEL = 5;
    internal const ushort TCA_U32_ACT = 7;
    internal const ushort TCA_U32_PCNT = 9;
    internal const ushort TCA_U32_FLAGS = 11;
    internal const ushort TCA_U32_PAD = 12;
    internal const byte TC_U32_TERMINAL = 1;

    internal const ushort TCA_FW_CLASSID = 1;
    internal const ushort TCA_FW_ACT = 4;
    internal const ushort TCA_FW_MASK = 5;

    internal const ushort TCA_MATCHALL_CLASSID = 1;
    internal const ushort TCA_MATCHALL_ACT = 2;
    internal const ushort TCA_MATCHALL_FLAGS = 3;
    internal const ushort TCA_MATCHALL_PCNT = 4;
    internal const ushort TCA_MATCHALL_PAD = 5;

    internal const ushort TCA_ACT_KIND = 1;
    internal const ushort TCA_ACT_OPTIONS = 2;
    internal const ushort TCA_ACT_INDEX = 3;
    internal const ushort TCA_ACT_STATS = 4;
    internal const ushort TCA_ACT_PAD = 5;
    internal const ushort TCA_ACT_FLAGS = 7;
    internal const ushort TCA_ACT_USED_HW_STATS = 9;
    internal const ushort TCA_ACT_IN_HW_COUNT = 10;
    internal const uint TCA_ACT_FLAGS_SKIP_HW = 2;
    internal const uint TCA_ACT_FLAGS_SKIP_SW = 4;
    internal const int TCA_ACT_MAX_PRIO = 32;

    internal const ushort TCA_GACT_TM = 1;
    internal const ushort TCA_GACT_PARMS = 2;
    internal const ushort TCA_GACT_PAD = 4;

    internal const ushort TCA_MIRRED_TM = 1;
    internal const ushort TCA_MIRRED_PARMS = 2;
    internal const ushort TCA_MIRRED_PAD = 3;

    internal const ushort TCA_POLICE_TBF = 1;
    internal const ushort TCA_POLICE_RATE = 2;
    internal const ushort TCA_POLICE_RESULT = 5;
    internal const ushort TCA_POLICE_TM = 6;
    internal const ushort TCA_POLICE_PAD = 7;
    internal const ushort TCA_POLICE_RATE64 = 8;
}
