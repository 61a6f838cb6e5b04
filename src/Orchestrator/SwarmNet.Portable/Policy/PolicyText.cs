using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using SwarmNet.Grammar.Labels;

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

    /// <summary>The destination that stands for all public addresses, except those of the node's own subnets.</summary>
    public const string Internet = "internet";

    /// <summary>The start of an entry that takes a subnet out of all entries around it.</summary>
    public const string ExceptPrefix = "except:";

    /// <summary>The most entries of one label.</summary>
    public const int MaxEntries = 256;

    public const ushort DnsPort = 53;

    private static readonly Dictionary<string, byte> s_protocols = new() { ["tcp"] = 6, ["udp"] = 17, ["sctp"] = 132 };

    // What is not routed between sites: this network, private, shared, loopback, link-local, protocol assignments, benchmarking,
    // multicast and reserved addresses (RFC 6890). Of IPv6, only global unicast addresses are.
    private static readonly IPNetwork[] s_public = [IPNetwork.Parse("0.0.0.0/0"), IPNetwork.Parse("2000::/3")];
    private static readonly IPNetwork[] s_private = Array.ConvertAll(
        "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.168.0.0/16 198.18.0.0/15 224.0.0.0/3"
            .Split(' '),
        IPNetwork.Parse);

    /// <summary>Reads the value of <c>swarmnet.accept-from</c>, <c>swarmnet.egress-to</c> or <c>swarmnet.egress-limit</c>.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    public static IReadOnlyList<Entry> Parse(LabelDefinition label, string text)
    {
        var items = text.Trim() == None ? [] : text.Split(',', MaxEntries + 1, StringSplitOptions.TrimEntries);
        if (items.Length > MaxEntries)
        {
            throw new FormatException($"the label {label} has more than {MaxEntries} entries: name stacks, ranges or wider subnets");
        }

        var entries = Array.ConvertAll(
            items, item => ParseEntry(item, label != KnownLabels.AcceptFrom) ?? throw LabelValue.Wrong(label.Name, item, label.Expected));
        var allowed = entries.SelectMany(PrefixesOf).ToList();
        return Array.Find(entries, entry => ExceptionOf(entry) is { } except && !allowed.Exists(to => Includes(to, except))) is { } idle
            ? throw new FormatException(
                $"the label {label} has {idle}, which lies in none of its other entries: add one, such as 0.0.0.0/0")
            : entries;
    }

    /// <summary>A list that cannot be read allows nothing. It was stored by a release that did not know the label.</summary>
    public static IReadOnlyList<Entry> ParseOrNone(LabelDefinition label, string text)
    {
        try
        {
            return Parse(label, text);
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <summary>Whether a subnet is one that <see cref="Internet"/> would allow.</summary>
    public static bool IsPublic(IPNetwork subnet) =>
        s_public.Any(to => Includes(to, subnet)) && !s_private.Any(own => Includes(own, subnet));

    /// <param name="entries">An egress list.</param>
    /// <param name="ownSubnets">What <see cref="Internet"/> leaves out on this node, beside the private ranges.</param>
    public static List<Destination> DestinationsOf(IReadOnlyList<Entry> entries, IEnumerable<IPNetwork>? ownSubnets = null)
    {
        List<IPNetwork> named = [.. entries.Select(ExceptionOf).OfType<IPNetwork>()];
        return
        [
            .. from entry in entries
               from to in PrefixesOf(entry)
               let except = named.Concat(entry.Peer == Internet ? s_private.Concat(ownSubnets ?? []) : []).Where(part => Includes(to, part))
                   .ToList()
               from ports in entry.Ranges
               select new Destination(to, ports, except),
        ];
    }

    /// <summary>The text of a list.</summary>
    public static string Format(IEnumerable<Entry> entries) => string.Join(',', entries) is { Length: > 0 } text ? text : None;

    /// <summary>The IP protocol number of <c>tcp</c>, <c>udp</c> or <c>sctp</c>; else 0.</summary>
    public static byte ProtocolOf(string name) => s_protocols.GetValueOrDefault(name);

    private static Entry? ParseEntry(string item, bool isEgress)
    {
        var entry = item.Split('=') is [{ Length: > 0 } ports, var peer] ? new Entry(ports, peer) : new Entry("", item);
        var isPeer = isEgress
            ? PrefixesOf(entry).Length > 0 || (entry.Ports.Length == 0 && ExceptionOf(entry) is not null)
            : entry.Peer != None && Client().IsMatch(entry.Peer);
        return isPeer && PortsOf(entry.Ports) is not null ? entry : null;
    }

    private static bool Includes(IPNetwork outer, IPNetwork inner) => outer.PrefixLength <= inner.PrefixLength
        && outer.BaseAddress.AddressFamily == inner.BaseAddress.AddressFamily && outer.Contains(inner.BaseAddress);

    private static IPNetwork[] PrefixesOf(Entry entry) =>
        entry.Peer == Internet ? s_public : PrefixOf(entry.Peer) is { } prefix ? [prefix] : [];

    private static IPNetwork? ExceptionOf(Entry entry) =>
        entry.Peer.StartsWith(ExceptPrefix, StringComparison.Ordinal) ? PrefixOf(entry.Peer[ExceptPrefix.Length..]) : null;

    private static IPNetwork? PrefixOf(string text) => LabelValue.Prefix(
        text.Contains('/', StringComparison.Ordinal) ? text : text + (text.Contains(':', StringComparison.Ordinal) ? "/128" : "/32"));

    public static PortSpan[]? PortsOf(string text)
    {
        if (Ports().Match(text) is not { Success: true, Groups: var parts })
        {
            return text.Length == 0 ? [default] : null;
        }

        var first = int.Parse(parts[1].Value, CultureInfo.InvariantCulture);
        var last = parts[2].Success ? int.Parse(parts[2].Value, CultureInfo.InvariantCulture) : first;
        return first < 1 || first > last || last > ushort.MaxValue ? null : [.. s_protocols
            .Where(protocol => !parts[3].Success || protocol.Key == parts[3].Value)
            .Select(protocol => new PortSpan(protocol.Value, (ushort)first, (ushort)last))];
    }

    [GeneratedRegex(@"\A([0-9]{1,5})(?:-([0-9]{1,5}))?(?:/(tcp|udp|sctp))?\z")]
    private static partial Regex Ports();

    [GeneratedRegex(@"\A(\*|(stack:)?[a-zA-Z0-9][-_.a-zA-Z0-9]{0,62})\z")]
    private static partial Regex Client();

    /// <summary>The ports of one IP protocol. The default value is all traffic.</summary>
    public readonly record struct PortSpan(byte Protocol, ushort First, ushort Last);

    /// <summary>Addresses and ports that an egress list allows.</summary>
    public sealed record Destination(IPNetwork To, PortSpan Ports, List<IPNetwork> Except)
    {
        public bool Covers(IPNetwork prefix) => Includes(To, prefix) && !Except.Exists(except => Includes(except, prefix));
    }

    /// <summary>One entry of a list.</summary>
    /// <param name="Ports">As written; empty for all traffic.</param>
    /// <param name="Peer">A service, a stack, <see cref="Anyone"/>, a subnet, <see cref="Internet"/> or an exception.</param>
    public sealed record Entry(string Ports, string Peer)
    {
        /// <summary>One range for each protocol.</summary>
        public IReadOnlyList<PortSpan> Ranges => PortsOf(Ports) ?? [];

        /// <inheritdoc/>
        public override string ToString() => Ports.Length == 0 ? Peer : $"{Ports}={Peer}";
    }
}
