using SwarmNet.Agent.Network.Policy;
using SwarmNet.Grammar.Labels;
using PortSpan = SwarmNet.Agent.Network.Policy.PolicyText.PortSpan;

namespace SwarmNet.Features.Policy;

/// <summary>Compares what two lists allow. Where it cannot tell, it says that more is allowed. Pure.</summary>
internal static class RuleCover
{
    /// <summary>Whether the second value of a list label allows something that the first does not. Null allows everything.</summary>
    public static bool Widens(LabelDefinition label, string? before, string? after)
    {
        if (before is null || after is null || before == after)
        {
            return before is not null && after is null;
        }

        var (old, now) = (PolicyText.ParseOrNone(label, before), PolicyText.ParseOrNone(label, after));
        if (label == KnownLabels.AcceptFrom)
        {
            return NewClients(old, now, _ => "").Count > 0;
        }

        // Between two of the prefixes that the lists name, all addresses fare alike.
        var (had, has) = (PolicyText.DestinationsOf(old), PolicyText.DestinationsOf(now));
        return MayOpenOwnSubnets(old, now) || had.Concat(has).SelectMany(rule => rule.Except.Prepend(rule.To)).Distinct().Any(prefix =>
        {
            var allowed = Sorted(had.Where(rule => rule.Covers(prefix)).Select(rule => rule.Ports));
            return has.Exists(rule => rule.Covers(prefix) && !Covers(allowed, rule.Ports));
        });
    }

    /// <summary>The entries of the second list that allow something new.</summary>
    /// <param name="before">With names in the same form as the other.</param>
    /// <param name="after">The second list.</param>
    /// <param name="stackOf">A service's stack; empty if it has none, or is unknown.</param>
    public static List<PolicyText.Entry> NewClients(
        IReadOnlyList<PolicyText.Entry> before, IEnumerable<PolicyText.Entry> after, Func<string, string> stackOf) =>
        after.Where(entry =>
        {
            string[] names = [entry.Peer, PolicyText.Anyone, PolicyText.StackPrefix + stackOf(entry.Peer)];
            var allowed = Sorted(before.Where(old => names.Contains(old.Peer)).SelectMany(old => old.Ranges));
            return !entry.Ranges.All(ports => Covers(allowed, ports));
        }).ToList();

    /// <summary>
    /// <c>internet</c> leaves out a node's public subnets, which no manager knows. So a public subnet may be new beside it.
    /// </summary>
    private static bool MayOpenOwnSubnets(IReadOnlyList<PolicyText.Entry> before, IReadOnlyList<PolicyText.Entry> after) =>
        before.Any(entry => entry.Peer == PolicyText.Internet) && Widens(KnownLabels.EgressTo, Named(before), Named(after));

    /// <summary>The subnets that a list names itself.</summary>
    private static string Named(IEnumerable<PolicyText.Entry> entries) => PolicyText.Format(entries
        .Where(entry => entry.Peer != PolicyText.Internet && !entry.Peer.StartsWith(PolicyText.ExceptPrefix, StringComparison.Ordinal)));

    private static List<PortSpan> Sorted(IEnumerable<PortSpan> ranges) => [.. ranges.OrderBy(range => (range.Protocol, range.First))];

    private static bool Covers(List<PortSpan> sorted, PortSpan wanted)
    {
        if (sorted is [{ Protocol: 0 }, ..])
        {
            return true;
        }

        int next = wanted.First;
        foreach (var range in sorted)
        {
            next = range.Protocol == wanted.Protocol && range.First <= next ? Math.Max(next, range.Last + 1) : next;
        }

        return next > wanted.Last;
    }
}
