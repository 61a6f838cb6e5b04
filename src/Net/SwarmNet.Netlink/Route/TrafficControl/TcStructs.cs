using System.Runtime.InteropServices;

namespace SwarmNet.Netlink.Route.TrafficControl;

#pragma warning disable CS0649, CS8981, IDE1006 // header names; some fields are only ever written by the kernel

/// <summary><c>struct tcmsg</c>, linux/rtnetlink.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tcmsg
{
    internal byte tcm_family;
    internal byte tcm__pad1;
    internal ushort tcm__pad2;
    internal int tcm_ifindex;
    internal uint tcm_handle;
    internal uint tcm_parent;
    internal uint tcm_info;
}

/// <summary><c>struct gnet_stats_queue</c>, linux/gen_stats.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct gnet_stats_queue
{
    internal uint qlen;
    internal uint backlog;
    internal uint drops;
    internal uint requeues;
    internal uint overlimits;
}

/// <summary><c>struct tc_ratespec</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_ratespec
{
    internal byte cell_log;
    internal byte linklayer;
    internal ushort overhead;
    internal short cell_align;
    internal ushort mpu;
    internal uint rate;
}

/// <summary><c>struct tc_htb_glob</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_htb_glob
{
    internal uint version;
    internal uint rate2quantum;
    internal uint defcls;
    internal uint debug;
    internal uint direct_pkts;
}

/// <summary><c>struct tc_htb_opt</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_htb_opt
{
    internal tc_ratespec rate;
    internal tc_ratespec ceil;
    internal uint buffer;
    internal uint cbuffer;
    internal uint quantum;
    internal uint level;
    internal uint prio;
}

/// <summary><c>struct tc_tbf_qopt</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_tbf_qopt
{
    internal tc_ratespec rate;
    internal tc_ratespec peakrate;
    internal uint limit;
    internal uint buffer;
    internal uint mtu;
}

/// <summary><c>struct tc_netem_qopt</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_netem_qopt
{
    internal uint latency;
    internal uint limit;
    internal uint loss;
    internal uint gap;
    internal uint duplicate;
    internal uint jitter;
}

/// <summary><c>struct tc_netem_corr</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_netem_corr
{
    internal uint delay_corr;
    internal uint loss_corr;
    internal uint dup_corr;
}

/// <summary><c>struct tc_netem_reorder</c>, linux/pkt_sched.h; <c>tc_netem_corrupt</c> is the same.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_netem_reorder
{
    internal uint probability;
    internal uint correlation;
}

/// <summary><c>struct tc_netem_rate</c>, linux/pkt_sched.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_netem_rate
{
    internal uint rate;
    internal int packet_overhead;
    internal uint cell_size;
    internal int cell_overhead;
}

/// <summary><c>struct tc_u32_sel</c>, linux/pkt_cls.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_u32_sel
{
    internal byte flags;
    internal byte offshift;
    internal byte nkeys;
    internal ushort offmask;
    internal ushort off;
    internal short offoff;
    internal short hoff;
    internal uint hmask;
}

/// <summary><c>struct tc_u32_key</c>, linux/pkt_cls.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_u32_key
{
    internal uint mask;
    internal uint val;
    internal int off;
    internal int offmask;
}

/// <summary><c>struct tc_police</c>, linux/pkt_cls.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_police
{
    internal uint index;
    internal int action;
    internal uint limit;
    internal uint burst;
    internal uint mtu;
    internal tc_ratespec rate;
    internal tc_ratespec peakrate;
    internal int refcnt;
    internal int bindcnt;
    internal uint capab;
}

/// <summary><c>struct tc_gact</c>, linux/tc_act/tc_gact.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_gact
{
    internal uint index;
    internal uint capab;
    internal int action;
    internal int refcnt;
    internal int bindcnt;
}

/// <summary><c>struct tc_mirred</c>, linux/tc_act/tc_mirred.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct tc_mirred
{
    internal uint index;
    internal uint capab;
    internal int action;
    internal int refcnt;
    internal int bindcnt;
    internal int eaction;
    internal uint ifindex;
}
