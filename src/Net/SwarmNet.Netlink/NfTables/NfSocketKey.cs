namespace SwarmNet.Netlink.NfTables;

/// <summary>Properties of a packet's local socket (<c>linux/netfilter/nf_tables.h</c> NFT_SOCKET_*).</summary>
public enum NfSocketKey : uint
{
    /// <summary>1 byte: whether it has IP_TRANSPARENT.</summary>
    Transparent = 0,

    /// <summary>SO_MARK, 4 bytes in host order.</summary>
    Mark = 1,

    /// <summary>1 byte: whether it is bound to all addresses.</summary>
    Wildcard = 2,

    /// <summary>The id of its control group (version 2), or of one above that: 8 bytes in host order.</summary>
    ControlGroup = 3,
}
