namespace SwarmNet.Engine.Firewall;

/// <summary>A snapshot of one table of the host's firewall. A packet must pass every such table.</summary>
internal interface IFirewall
{
    /// <summary>For messages, for example <c>iptables-nft</c> or <c>nftables table inet filter</c>.</summary>
    string Name { get; }

    FilterTable Table { get; }

    /// <summary>Its base chains at the input hook.</summary>
    IReadOnlyList<string> InputChains { get; }

    /// <summary>Its base chains at the forward hook.</summary>
    IReadOnlyList<string> ForwardChains { get; }

    /// <summary>Whether packets of this family pass through it.</summary>
    bool Filters(bool ipv6);

    /// <summary>Replaces SwarmNet's rules by these in one transaction, unless they are in place. An empty list removes them.</summary>
    /// <exception cref="IOException">iptables failed.</exception>
    /// <exception cref="Netlink.NetlinkException">The kernel refused.</exception>
    /// <returns>Whether anything changed.</returns>
    bool SetRules(IReadOnlyList<ForwardRule> rules);

    /// <summary>The shell command with which an administrator accepts this traffic before all other rules.</summary>
    string CommandFor(string chain, ForwardRule rule);

    /// <summary>The shell command with which an administrator opens or closes a port of the host.</summary>
    string CommandFor(string chain, HostPort port, bool accepts = true);
}
