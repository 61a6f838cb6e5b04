namespace SwarmNet.Netlink.NfTables;

/// <summary>How packets are queued for a program (<c>linux/netfilter/nf_tables.h</c> NFT_QUEUE_FLAG_*).</summary>
[Flags]
public enum NfQueueFlags : ushort
{
    /// <summary>Spread by a hash of the addresses; dropped while nobody listens.</summary>
    None = 0,

    /// <summary>Accepted while nobody listens.</summary>
    Bypass = 1,

    /// <summary>Spread by the processor that has the packet.</summary>
    CpuFanout = 2,
}
