namespace SwarmNet.Netlink.Route;

/// <summary>What a routing rule does with the packets that match (<c>linux/fib_rules.h</c> FR_ACT_*).</summary>
public enum RuleAction : byte
{
    /// <summary>Looks up <see cref="RuleEntry.Table"/>.</summary>
    Lookup = 1,

    /// <summary>Goes on at <see cref="RuleEntry.GotoPriority"/>.</summary>
    Goto = 2,

    /// <summary>Nothing.</summary>
    Nop = 3,

    /// <summary>Drops them.</summary>
    Blackhole = 6,

    /// <summary>Answers "network is unreachable".</summary>
    Unreachable = 7,

    /// <summary>Answers "administratively prohibited".</summary>
    Prohibit = 8,
}
