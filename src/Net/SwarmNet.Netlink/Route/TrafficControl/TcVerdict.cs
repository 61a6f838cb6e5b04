namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What becomes of a packet after an action or a BPF program (<c>linux/pkt_cls.h</c> TC_ACT_*).</summary>
public enum TcVerdict
{
    /// <summary>TC_ACT_UNSPEC: the next filter sees it.</summary>
    Continue = -1,

    /// <summary>TC_ACT_OK: it goes its way.</summary>
    Pass = 0,

    /// <summary>The first filter sees it again.</summary>
    Reclassify = 1,

    /// <summary>TC_ACT_SHOT.</summary>
    Drop = 2,

    /// <summary>The next action sees it.</summary>
    Pipe = 3,

    /// <summary>It was taken elsewhere; its sender learns of no loss.</summary>
    Stolen = 4,

    /// <summary>A program has chosen another link for it.</summary>
    Redirect = 7,
}
