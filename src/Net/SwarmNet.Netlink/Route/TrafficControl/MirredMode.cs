namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What a <see cref="MirredAction"/> does (<c>linux/tc_act/tc_mirred.h</c>).</summary>
public enum MirredMode
{
    /// <summary>The other link sends the packet.</summary>
    EgressRedirect = 1,

    /// <summary>The other link sends a copy.</summary>
    EgressMirror = 2,

    /// <summary>The other link receives the packet.</summary>
    IngressRedirect = 3,

    /// <summary>The other link receives a copy.</summary>
    IngressMirror = 4,
}
