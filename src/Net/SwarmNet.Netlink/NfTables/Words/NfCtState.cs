namespace SwarmNet.Netlink.NfTables;

/// <summary>What a packet is to its flow (<c>linux/netfilter/nf_conntrack_common.h</c> NF_CT_STATE_*).</summary>
[Flags]
public enum NfCtState : uint
{
    /// <summary>It fits no flow and cannot start one.</summary>
    Invalid = 1,

    /// <summary>Its flow has had packets in both directions.</summary>
    Established = 2,

    /// <summary>An ICMP error about a flow, or the start of one that was expected.</summary>
    Related = 4,

    /// <summary>Its flow has not been answered yet.</summary>
    New = 8,

    /// <summary>It was left out of tracking.</summary>
    Untracked = 0x40,
}
