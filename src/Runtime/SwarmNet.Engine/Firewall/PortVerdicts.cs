using System.Net;

namespace SwarmNet.Engine.Firewall;

/// <summary>What the host's input chains do with a new connection to a port from a client that no rule names. Pure.</summary>
internal sealed class PortVerdicts(IReadOnlyList<IFirewall> firewalls, IReadOnlyList<Arrival> arrivals)
{
    /// <summary>Whether any input rule or policy can refuse anything.</summary>
    public bool MayRefuse => firewalls.Any(firewall => firewall.InputChains.Any(firewall.Table.MayRefuse));

    /// <summary>One verdict for each chain and address family.</summary>
    /// <param name="port">A single port.</param>
    /// <param name="answersAt">Whether the port is published on an address; null for all.</param>
    /// <param name="isKept">Whether its packets have the mark of the ports that are kept open.</param>
    public List<ChainVerdict> Of(HostPort port, Func<IPAddress, bool>? answersAt = null, bool isKept = false) =>
    [
        .. from firewall in firewalls
           from chain in firewall.InputChains.Where(firewall.Table.MayRefuse)
           from family in arrivals.Where(arrival => answersAt?.Invoke(arrival.Address) != false).GroupBy(arrival => arrival.IsIPv6)
           where firewall.Filters(family.Key)
           select Judge(firewall, chain, port, [.. family], isKept),
    ];

    private static ChainVerdict Judge(IFirewall firewall, string chain, HostPort port, List<Arrival> arrivals, bool isKept)
    {
        var traces = arrivals.ConvertAll(arrival =>
        {
            var packet = Packet.To(port, arrival.Link, arrival.IsIPv6) with { Destination = arrival.Address, IsKept = isKept };
            var trace = new RuleTrace(firewall.Table, chain, packet, packet with { DestinationPort = 0 });
            return (arrival.IsUplink, Trace: trace, Fate: trace.OfStranger());
        });

        // A port that a rule has decided for one link is not closed by oversight on a side link, such as a hypervisor's bridge.
        var isNamed = traces.Exists(one => one.Fate.IsNamed);
        var refusals = traces.FindAll(one => !one.Fate.IsAccepted && (one.IsUplink || !isNamed || one.Fate.IsNamed));
        var standing = refusals.Exists(one => !one.Fate.IsNamed) ? PortStanding.ClosedByDefault
            : refusals.Count > 0 ? PortStanding.Denied
            : isNamed ? PortStanding.Allowed
            : PortStanding.Unfiltered;

        // A rule that denies a port to all but chosen clients opens it for those.
        var isOpened = traces.Exists(one => one.Trace.HasNamedRule(FilterAction.Accept)
            || (one.Fate is { IsNamed: true, IsAccepted: false } && one.Trace.OfAnybody().IsAccepted));
        return new(firewall, chain, standing, arrivals[0].IsIPv6)
        {
            IsOpenedByName = isOpened,
            ShutsOut = !isOpened && refusals.Exists(one => one.IsUplink || refusals.Count == traces.Count),
        };
    }
}

/// <summary>What one input chain does with a port.</summary>
internal sealed record ChainVerdict(IFirewall Firewall, string Chain, PortStanding Standing, bool IsIPv6)
{
    /// <summary>Whether a rule that names the port accepts it, for some clients at least.</summary>
    public bool IsOpenedByName { get; init; }

    /// <summary>Whether it refuses the host's usual clients, and has no such rule.</summary>
    public bool ShutsOut { get; init; }
}

internal enum PortStanding
{
    /// <summary>It passes, and no rule names it.</summary>
    Unfiltered,

    /// <summary>A rule that names it accepts it.</summary>
    Allowed,

    /// <summary>A rule that names it refuses it.</summary>
    Denied,

    /// <summary>The policy refuses it, or a rule that does not name it.</summary>
    ClosedByDefault,
}
