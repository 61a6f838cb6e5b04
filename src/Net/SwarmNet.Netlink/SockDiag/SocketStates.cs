namespace SwarmNet.Netlink.SockDiag;

/// <summary>States of TCP (RFC 9293 §3.3.2), a bit for each: <c>1 &lt;&lt; TCP_…</c> of <c>netinet/tcp.h</c>.</summary>
[Flags]
public enum SocketStates
{
    /// <summary>No state.</summary>
    None = 0,

    /// <summary>Also a UDP socket that is connected.</summary>
    Established = 1 << 1,

    /// <summary>SYN-SENT.</summary>
    SynSent = 1 << 2,

    /// <summary>SYN-RECEIVED.</summary>
    SynReceived = 1 << 3,

    /// <summary>FIN-WAIT-1.</summary>
    FinWait1 = 1 << 4,

    /// <summary>FIN-WAIT-2.</summary>
    FinWait2 = 1 << 5,

    /// <summary>TIME-WAIT: the minute for which the side that closed first remembers a connection.</summary>
    TimeWait = 1 << 6,

    /// <summary>Also a UDP socket that is bound and not connected.</summary>
    Closed = 1 << 7,

    /// <summary>CLOSE-WAIT.</summary>
    CloseWait = 1 << 8,

    /// <summary>LAST-ACK.</summary>
    LastAck = 1 << 9,

    /// <summary>LISTEN.</summary>
    Listen = 1 << 10,

    /// <summary>CLOSING.</summary>
    Closing = 1 << 11,

    /// <summary>Every state.</summary>
    All = (1 << 12) - 2,
}
