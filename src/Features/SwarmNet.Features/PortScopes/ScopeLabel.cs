using System.Globalization;
using System.Text.RegularExpressions;

namespace SwarmNet.Features.PortScopes;

/// <summary>
/// A list of <c>[PORT=]ADDRESS[/LENGTH]</c>. PORT is a published port or range, or <c>:TARGET</c> for one whose number the swarm chooses, either with <c>/PROTOCOL</c> or for all.
/// A port that no entry names has those that name none.
/// </summary>
internal sealed partial class ScopeLabel
{
    private const int MaxEntries = 256;

    private readonly List<Entry> _entries;

    /// <summary>Throws a <see cref="FormatException"/> or a refusal.</summary>
    public ScopeLabel(string name, Annotations annotations, IReadOnlyList<PortConfig> ports)
    {
        var items = annotations.Labels.GetValueOrDefault(name)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (items.Length > MaxEntries)
        {
            throw LabelValue.Wrong(name, $"{items.Length} entries", $"a list of at most {MaxEntries}");
        }

        _entries = [.. items.Select(item => Parse(item) ?? throw LabelValue.Wrong(name, item, "a list of addresses or subnets, each for all ports or for one, such as 10.1.0.0/16,8080=127.0.0.1,53/udp=::1"))];

        // The port may have got another number, under which it would be open to all.
        if (_entries.Find(entry => entry.IsStale(ports)) is { } stale)
        {
            throw Refuse.Invalid($"the label {name} names the port {stale.Port}, which the service does not publish: change the label with the ports");
        }
    }

    public static string WithoutStaleEntries(string text, IReadOnlyList<PortConfig> ports) =>
        string.Join(',', text.Split(',', StringSplitOptions.TrimEntries).Where(item => Parse(item)?.IsStale(ports) != true));

    /// <summary>The port's prefixes, in an order that does not depend on the label's; none where the label says nothing of it.</summary>
    public IEnumerable<string> Of(PortConfig port) =>
        (_entries.FindAll(entry => entry.Names(port)) is { Count: > 0 } own ? own : _entries.FindAll(entry => entry.Port.Length == 0))
            .Select(entry => entry.Prefix).Distinct().Order(StringComparer.Ordinal);

    private static Entry? Parse(string item)
    {
        var match = Form().Match(item);
        var address = match.Groups["address"].Value;
        var length = address.Contains('/', StringComparison.Ordinal) ? "" : address is "0.0.0.0" or "::" ? "/0" : address.Contains(':', StringComparison.Ordinal) ? "/128" : "/32";
        if (!match.Success || LabelValue.Prefix(address + length) is not { } prefix)
        {
            return null;
        }

        var (isTarget, first, protocol) = (match.Groups["target"].Success, Number("first") ?? 0, match.Groups["protocol"].Value);
        var last = Number("last") ?? first;
        return new Entry(match.Groups["port"].Value, prefix.ToString(), port =>
            (port.PublishedPort == 0) == isTarget && (isTarget ? port.TargetPort : port.PublishedPort) is var number && number >= first && number <= last
            && (protocol.Length == 0 || protocol.Equals(port.Protocol.ToString(), StringComparison.OrdinalIgnoreCase)));

        uint? Number(string group) => match.Groups[group].Success ? uint.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture) : null;
    }

    [GeneratedRegex(@"^((?<port>(?<target>:)?(?<first>[0-9]{1,5})(-(?<last>[0-9]{1,5}))?(/(?<protocol>tcp|udp|sctp))?)=)?(?<address>[0-9a-fA-F.:/]+)\z")]
    private static partial Regex Form();

    private sealed record Entry(string Port, string Prefix, Func<PortConfig, bool> Names)
    {
        public bool IsStale(IReadOnlyList<PortConfig> ports) => Port.Length > 0 && !ports.Any(Names);
    }
}
