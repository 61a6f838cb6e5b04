namespace SwarmNet.Engine.Firewall;

/// <summary>Which ways between a host's links its administrator has decided on, by a forward rule that names one of them. Pure.</summary>
/// <param name="firewalls">The host's tables.</param>
/// <param name="ipv6">The address family.</param>
internal sealed class RoutedLinks(IReadOnlyList<IFirewall> firewalls, bool ipv6)
{
    private static readonly PacketLink s_unnamed = new("?", -1);
    private static readonly byte[] s_protocols = [Packet.Tcp, Packet.Udp, Packet.Esp];

    /// <summary>
    /// Whether such a rule accepts anything new from one link to the other. A way is routed as a whole, so a rule for a part of its
    /// traffic counts only if the rest is refused.
    /// </summary>
    public bool Accepts(PacketLink from, PacketLink to)
    {
        var (packet, unnamed) = (new Packet(from, to), new Packet(s_unnamed, s_unnamed));
        return HasRule(packet, unnamed, [FilterAction.Accept]) && Array.TrueForAll(s_protocols, protocol =>
            Traces(packet, unnamed, protocol).Any(Decides));

        static bool Decides(RuleTrace trace) =>
            !trace.OfStranger().IsAccepted || trace.OfAnybody() is { IsAccepted: false } or { IsNamed: true };
    }

    /// <summary>Whether any such rule names a link on its way to or from another.</summary>
    public bool Names(PacketLink link, PacketLink other)
    {
        FilterAction[] verdicts = [FilterAction.Accept, FilterAction.Drop, FilterAction.Reject];
        return HasRule(new(link, other), new(s_unnamed, other), verdicts) || HasRule(new(other, link), new(other, s_unnamed), verdicts);
    }

    private bool HasRule(Packet packet, Packet unnamed, FilterAction[] actions) =>
        s_protocols.SelectMany(protocol => Traces(packet, unnamed, protocol)).Any(trace => trace.HasNamedRule(actions));

    /// <summary>firewalld names every link by itself, and accepts what stays in one zone, so its rules show no purpose.</summary>
    private IEnumerable<RuleTrace> Traces(Packet packet, Packet unnamed, byte protocol) =>
        from firewall in firewalls
        where firewall.Filters(ipv6) && firewall is not NftFirewall { IsFirewalld: true }
        from chain in firewall.ForwardChains
        select new RuleTrace(
            firewall.Table, chain, packet with { IsIPv6 = ipv6, Protocol = protocol }, unnamed with { IsIPv6 = ipv6, Protocol = protocol });
}
