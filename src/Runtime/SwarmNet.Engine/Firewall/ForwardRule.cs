namespace SwarmNet.Engine.Firewall;

/// <summary>Traffic that the host must forward for containers.</summary>
/// <param name="Interface">A link of SwarmNet; a final <c>*</c> stands for any suffix.</param>
/// <param name="IsFrom">Whether the traffic comes from that link rather than going to it.</param>
internal sealed record ForwardRule(string Interface, bool IsFrom)
{
    /// <summary>Whether containers send by that link, and must be kept from those of a Docker Engine.</summary>
    public bool IsOfContainers { get; init; }

    /// <summary>Only replies, and connections to published ports.</summary>
    public bool IsTracked { get; init; }

    /// <summary>Whether the host itself must receive that traffic too.</summary>
    public bool IsAlsoInput { get; init; }

    /// <summary>Whether it is for what the host itself sends, and not for what it forwards.</summary>
    public bool IsOutput { get; init; }

    /// <summary>Of an output rule: whether it precedes the administrator's rules too.</summary>
    public bool ComesFirst { get; init; }

    /// <summary>Whether it accepts input by the mark of the ports that are kept open, and names no link.</summary>
    public bool IsForKeptPorts { get; init; }

    public bool IsForward => !IsOutput && !IsForKeptPorts;

    public bool IsInput => IsAlsoInput || IsForKeptPorts;

    /// <summary>Whether the link carries IPv6 too.</summary>
    public bool HasIPv6 { get; init; }
}
