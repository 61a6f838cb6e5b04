namespace SwarmNet.Bpf;

/// <summary><c>enum bpf_attach_type</c> of <c>linux/bpf.h</c>: where a program runs. One of a control group returns 1 to let the call or packet go on, and 0 to refuse it.</summary>
public enum BpfAttachType
{
    /// <summary>A packet for a socket.</summary>
    CgroupInetIngress = 0,

    /// <summary>A packet of a socket.</summary>
    CgroupInetEgress = 1,

    /// <summary>socket(2), IPv4 and IPv6.</summary>
    CgroupInetSockCreate = 2,

    /// <summary>bind(2), IPv4.</summary>
    CgroupInet4Bind = 8,

    /// <summary>bind(2), IPv6.</summary>
    CgroupInet6Bind = 9,

    /// <summary>connect(2) of TCP and UDP, IPv4.</summary>
    CgroupInet4Connect = 10,

    /// <summary>connect(2) of IPv6 sockets, also to IPv4-mapped addresses.</summary>
    CgroupInet6Connect = 11,

    /// <summary>A datagram sent with an IPv4 or IPv4-mapped address.</summary>
    CgroupUdp4Sendmsg = 14,

    /// <summary>A datagram sent with an IPv6 address.</summary>
    CgroupUdp6Sendmsg = 15,

    /// <summary>The sender's address of a datagram, IPv4 sockets.</summary>
    CgroupUdp4Recvmsg = 19,

    /// <summary>The same, IPv6 sockets.</summary>
    CgroupUdp6Recvmsg = 20,

    /// <summary>getpeername(2), IPv4 sockets.</summary>
    CgroupInet4Getpeername = 29,

    /// <summary>getpeername(2), IPv6 sockets.</summary>
    CgroupInet6Getpeername = 30,

    /// <summary>The last close of a socket.</summary>
    CgroupInetSockRelease = 34,

    /// <summary>A packet in an interface's driver.</summary>
    Xdp = 37,

    /// <summary>A packet that an interface has received (Linux 6.6).</summary>
    TcxIngress = 46,

    /// <summary>A packet that an interface is to send (Linux 6.6).</summary>
    TcxEgress = 47,
}
