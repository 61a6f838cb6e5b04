namespace SwarmNet.Netlink.NfTables;

/// <summary>What a refusal says, in ICMP or ICMPv6 (<c>linux/netfilter/nf_tables.h</c> NFT_REJECT_ICMPX_*).</summary>
public enum NfRejectReason : byte
{
    /// <summary>The network is unreachable.</summary>
    NoRoute = 0,

    /// <summary>Nobody listens: a client sees ECONNREFUSED.</summary>
    PortUnreachable = 1,

    /// <summary>The host is unreachable.</summary>
    HostUnreachable = 2,

    /// <summary>Administratively prohibited.</summary>
    Prohibited = 3,
}
