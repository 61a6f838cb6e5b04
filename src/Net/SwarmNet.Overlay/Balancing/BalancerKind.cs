namespace SwarmNet.Overlay.Balancing;

/// <summary>The kernel's means by which virtual addresses are balanced.</summary>
public enum BalancerKind
{
    /// <summary>nf_tables maps and NAT, for every protocol, and also for packets that the namespace forwards.</summary>
    NfTables,

    /// <summary>IP virtual server (ip_vs).</summary>
    Ipvs,

    /// <summary>BPF programs that choose the backend when a socket connects: <see cref="Sockets.SocketBalancer"/>. Packets are neither translated nor tracked.</summary>
    Bpf,
}
