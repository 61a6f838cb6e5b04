using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>The syntax of the policy labels: <c>none</c>, or a list of <c>[PORT[-PORT][/PROTOCOL]=]PEER</c>. Pure.</summary>
internal static partial class PolicyText
{
    /// <summary>The list without entries.</summary>
    public const string None = "none";

    /// <summary>The peer that stands for every client.</summary>
    public const string Anyone = "*";

    /// <summary>The start of a peer that stands for the services of a stack.</summary>
    public const string StackPrefix = "stack:";

    /// <summary>The most entries of one label.</summary>
    public const int MaxEntries = 256;

    private static readonly Dictionary<string, byte> s_protocols = new() { ["tcp"] = 6, ["udp"] = 17, ["sctp"] = 132 };

    /// <summary>Reads the value of <c>swarmnet.accept-from</c> or <c>swarmnet.egress-to</c>.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    public static IReadOnlyList<Entry> Parse(LabelDefinition label, string text)
    {
        var items = text.Trim() == None ? [] : text.Split(',', MaxEntries + 1, StringSplitOptions.TrimEntries);
        return items.Length > MaxEntries
            ? throw new FormatException($"the label {label} has more than {MaxEntries} entries: name stacks, ranges or wider subnets")
            : Array.ConvertAll(items, item => ParseEntry(item, label == KnownLabels.EgressTo) ?? throw LabelValue.Wrong(label.Name, item, label.Expected));
    }

    /// <summary>The text of a list.</summary>
    public static string Format(IEnumerable<Entry> entries) => string.Join(',', entries) is { Length: > 0 } text ? text : None;

    /// <summary>The IP protocol number of <c>tcp</c>, <c>udp</c> or <c>sctp</c>; else 0.</summary>
    public static byte ProtocolOf(string name) => s_protocols.GetValueOrDefault(name);

    /// <summary>A service's rules, as the overlay enforces them.</summary>
    /// <exception cref="FormatException">A list is malformed.</exception>
    public static Workload ToWorkload(ServicePolicy service) => new(service.Name)
    {
        Group = service.Stack.Length > 0 ? StackPrefix + service.Stack : null,
        Accept = Rules(KnownLabels.AcceptFrom, service.AcceptFrom, static (peer, ports) => new AcceptRule(peer == Anyone ? null : peer, ports)),
        Egress = Rules(KnownLabels.EgressTo, service.EgressTo, static (peer, ports) => new EgressRule(PrefixOf(peer)!.Value, ports)),
        Published = [.. service.PublishedPorts.SelectMany(static ports => PortsOf(ports) ?? [])],
        IngressIsolation = (PolicyMode)service.IngressIsolation,
        IsAudit = service.IsAudit,
    };

    private static List<T>? Rules<T>(LabelDefinition label, string text, Func<string, PolicyPorts, T> rule) =>
        text.Length == 0 ? null : [.. Parse(label, text).SelectMany(entry => entry.Ranges.Select(ports => rule(entry.Peer, ports)))];

    private static Entry? ParseEntry(string item, bool isEgress)
    {
        var entry = item.Split('=') is [{ Length: > 0 } ports, var peer] ? new Entry(ports, peer) : new Entry("", item);
        var isPeer = isEgress ? PrefixOf(entry.Peer) is not null : entry.Peer != None && Client().IsMatch(entry.Peer);
        return isPeer && PortsOf(entry.Ports) is not null ? entry : null;
    }

    private static IPNetwork? PrefixOf(string text) => LabelValue.Prefix(
        text.Contains('/', StringComparison.Ordinal) ? text : text + (text.Contains(':', StringComparison.Ordinal) ? "/128" : "/32"));

    private static PolicyPorts[]? PortsOf(string text)
    {
        if (Ports().Match(text) is not { Success: true, Groups: var parts })
        {
            return text.Length == 0 ? [default] : null;
        }

        var first = int.Parse(parts[1].Value, CultureInfo.InvariantCulture);
        var last = parts[2].Success ? int.Parse(parts[2].Value, CultureInfo.InvariantCulture) : first;
        return first < 1 || first > last || last > ushort.MaxValue ? null : [.. s_protocols
            .Where(protocol => !parts[3].Success || protocol.Key == parts[3].Value)
            .Select(protocol => new PolicyPorts(protocol.Value, (ushort)first, (ushort)last))];
    }

    [GeneratedRegex(@"\A([0-9]{1,5})(?:-([0-9]{1,5}))?(?:/(tcp|udp|sctp))?\z")]
    private static partial Regex Ports();

    [GeneratedRegex(@"\A(\*|(stack:)?[a-zA-Z0-9][-_.a-zA-Z0-9]{0,62})\z")]
    private static partial Regex Client();

    /// <summary>One entry of a list.</summary>
    /// <param name="Ports">As written; empty for all traffic.</param>
    /// <param name="Peer">A service, a stack, <see cref="Anyone"/> or a subnet.</param>
    public sealed record Entry(string Ports, string Peer)
    {
        /// <summary>One range for each protocol.</summary>
        public IReadOnlyList<PolicyPorts> Ranges => PortsOf(Ports) ?? [];

        /// <inheritdoc/>
        public override string ToString() => Ports.Length == 0 ? Peer : $"{Ports}={Peer}";
    }
}
