namespace SwarmNet.Netlink.Conntrack;

/// <summary>Bits of <see cref="ConntrackFlow.Status"/> (<c>linux/netfilter/nf_conntrack_common.h</c> IPS_*).</summary>
public static class ConntrackStatus
{
    /// <summary>Another flow had announced it.</summary>
    public const uint Expected = 1;

    /// <summary>It has been answered.</summary>
    public const uint SeenReply = 2;

    /// <summary>It is not given up to make room when the table is full.</summary>
    public const uint Assured = 4;

    /// <summary>It is in the table.</summary>
    public const uint Confirmed = 8;

    /// <summary>Its source is translated.</summary>
    public const uint SourceNat = 0x10;

    /// <summary>Its destination is translated.</summary>
    public const uint DestinationNat = 0x20;

    /// <summary>It is being taken out of the table.</summary>
    public const uint Dying = 0x200;

    /// <summary>Packets do not start its timeout again.</summary>
    public const uint FixedTimeout = 0x400;

    /// <summary>A flow table forwards its packets.</summary>
    public const uint Offloaded = 0x4000;
}
