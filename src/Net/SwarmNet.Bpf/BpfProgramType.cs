namespace SwarmNet.Bpf;

/// <summary><c>enum bpf_prog_type</c> of <c>linux/bpf.h</c>: what a program gets in R1, and which helpers it may call. Others may be cast.</summary>
public enum BpfProgramType
{
    /// <summary>Packets of one socket; <c>struct __sk_buff</c>.</summary>
    SocketFilter = 1,

    /// <summary>Packets at an interface, by a filter of traffic control or by tcx; <c>struct __sk_buff</c>.</summary>
    SchedCls = 3,

    /// <summary>Packets in an interface's driver; <c>struct xdp_md</c>.</summary>
    Xdp = 6,

    /// <summary>Packets of a control group's sockets; <c>struct __sk_buff</c>.</summary>
    CgroupSkb = 8,

    /// <summary>A control group's sockets when they are made or released; <c>struct bpf_sock</c>.</summary>
    CgroupSock = 9,

    /// <summary>Addresses in the system calls of a control group's sockets; <c>struct bpf_sock_addr</c>.</summary>
    CgroupSockAddr = 18,
}
