namespace SwarmNet.Engine.Firewall;

/// <summary>A rule of iptables or nftables, reduced to what decides whether a packet passes.</summary>
/// <param name="Action">What it does with a packet that matches.</param>
/// <param name="Scope">How much it matches.</param>
/// <param name="Matches">Whether a packet matches; null when that depends on something unknown.</param>
internal sealed record FilterRule(FilterAction Action, FilterScope Scope, Func<Packet, bool?> Matches)
{
    /// <summary>The chain of a jump or goto.</summary>
    public string? Target { get; init; }

    /// <summary>The rule as iptables prints it, or its nftables comment.</summary>
    public string Text { get; init; } = "";

    /// <summary>Whether its <c>--dport</c> or <c>--dports</c> has a port of an IP protocol; null without such an option.</summary>
    public Func<byte, ushort, bool>? NamesPort { get; init; }

    /// <summary>Its nftables handle.</summary>
    public ulong Handle { get; init; }

    /// <summary>Whether SwarmNet added it.</summary>
    public bool IsOurs { get; init; }
}

internal enum FilterAction
{
    Continue,
    Log,
    Accept,
    Drop,
    Reject,
    Return,
    Jump,
    Goto,

    /// <summary>Decided elsewhere, for example by a program behind a queue.</summary>
    Unknown,
}

internal enum FilterScope
{
    Everything,

    /// <summary>All packets of a transport protocol.</summary>
    Protocol,
    Specific,
}
