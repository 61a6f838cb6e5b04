namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Where a filter runs (<c>linux/pkt_cls.h</c> TCA_CLS_FLAGS_SKIP_*).</summary>
public enum TcOffload : uint
{
    /// <summary>In the kernel, and in a network card that can do it.</summary>
    Both = 0,

    /// <summary>In the kernel alone.</summary>
    SkipHardware = 1,

    /// <summary>In the card alone; refused when it cannot.</summary>
    SkipSoftware = 2,
}
