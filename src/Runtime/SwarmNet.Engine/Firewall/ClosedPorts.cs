using SwarmNet.Engine.Ports;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Firewall;

/// <summary>Describes the published ports that the host's firewall closes, or would close if they were not kept open. Pure.</summary>
internal static class ClosedPorts
{
    private enum Case
    {
        ClosedByDefault,
        Denied,
        KeptOpen,
    }

    /// <summary>An owner's ports with the same cause share a problem, as far as their commands fit into its remedy.</summary>
    public static IEnumerable<NodeProblem> Of(IEnumerable<ExposedPort> ports, IReadOnlySet<HostPort> kept, PortVerdicts verdicts) =>
        from port in ports
        let isKept = kept.Contains(port.Port)
        let chains = FindClosing(verdicts.Of(port.Port, port.AnswersAt), isKept)
        where chains.Count > 0
        let kind = isKept ? Case.KeptOpen : chains.Exists(one => one.Standing == PortStanding.Denied) ? Case.Denied : Case.ClosedByDefault
        group (port.Port, Chains: chains) by (port.Owner, Kind: kind, IsIPv6: chains.TrueForAll(one => one.IsIPv6)) into same
        from ranges in HostPort.Ranges(same.Select(one => one.Port)).Chunk(same.Key.Kind == Case.KeptOpen ? 1 : 2)
        select Describe(same.Key.Owner, same.Key.Kind, ranges, [.. same.SelectMany(one => one.Chains)]);

    /// <summary>An administrator who has opened a port only for IPv4, as ufw's rate limit does, has chosen so.</summary>
    private static List<ChainVerdict> FindClosing(List<ChainVerdict> verdicts, bool isKept) => verdicts.FindAll(verdict => isKept
        ? verdict.Standing == PortStanding.ClosedByDefault
        : verdict.ShutsOut && !(verdict.IsIPv6 && verdicts.Exists(other => other is { IsIPv6: false, IsOpenedByName: true })));

    private static NodeProblem Describe(PortOwner owner, Case kind, HostPort[] ranges, List<ChainVerdict> chains)
    {
        var (noun, it) = ranges is [{ IsRange: false }] ? ("port", "it") : ("ports", "them");
        var family = chains.TrueForAll(one => one.IsIPv6) ? " over IPv6" : "";
        var open = $"run {Commands(accepts: true)} on that host";
        var (text, remedy) = kind switch
        {
            Case.ClosedByDefault => ($"the host's firewall closes {it} to outside clients{family}", $"to open {it}, {open}"),
            Case.Denied =>
                ($"a rule of the host's firewall denies {it} to outside clients{family}", $"to open {it}, remove that rule and {open}"),
            _ => ($"the host's firewall does not allow {it}{family}, but an upgrade or a migration has kept {it} open to everybody",
                $"to allow {it}, {open}; to close {it}, run {Commands(accepts: false)}"),
        };
        return new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Firewall,
            Subject = $"{noun} {string.Join(" and ", ranges)} of {owner.Name}",
            Text = text,
            Remedy = remedy,
            ServiceIds = { owner.ServiceId },
            IsWarning = true,
            IsOfFirewalledPort = true,
            FailsDoctor = kind == Case.KeptOpen,
        };

        // A command that several share, such as a reload, comes once and last.
        string Commands(bool accepts) => string.Join(
            " and ",
            chains.DistinctBy(one => (one.Firewall, one.Chain))
                .SelectMany(one => ranges.SelectMany(range => one.Firewall.CommandFor(one.Chain, range, accepts).Split("; ")))
                .Reverse().Distinct().Reverse().Select(command => $"`{command}`"));
    }
}
