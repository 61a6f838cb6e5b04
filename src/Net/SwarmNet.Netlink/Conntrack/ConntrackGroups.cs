namespace SwarmNet.Netlink.Conntrack;

/// <summary>What a <see cref="ConntrackMonitor"/> listens to (<c>linux/netfilter/nfnetlink.h</c> NFNLGRP_CONNTRACK_*).</summary>
[Flags]
public enum ConntrackGroups
{
    /// <summary>Flows that begin.</summary>
    New = 1,

    /// <summary>Changes of status, mark or TCP state; not every packet.</summary>
    Update = 2,

    /// <summary>Flows that end.</summary>
    Destroy = 4,

    /// <summary>All three.</summary>
    All = New | Update | Destroy,
}
