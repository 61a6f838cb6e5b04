using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using SwarmNet.Overlay.Firewall;

namespace SwarmNet.Engine.Firewall;

/// <summary>Reads the output of <c>iptables -S</c>. Pure.</summary>
internal static partial class IptablesParser
{
    /// <summary><see cref="InputGate.Mark"/> as iptables prints it.</summary>
    public static readonly string KeptMark = $"0x{InputGate.Mark:x}";

    /// <param name="listing">All chains of one table.</param>
    /// <param name="ours">The texts of SwarmNet's rules by base chain. Elsewhere, the same text is the administrator's.</param>
    public static FilterTable Parse(string listing, ILookup<string, string> ours)
    {
        Dictionary<string, List<FilterRule>> chains = [];
        HashSet<string> dropPolicies = [];

        // All chains are listed before the first rule.
        foreach (var line in listing.Split('\n'))
        {
            switch (line.TrimEnd().Split(' ', 3))
            {
                case ["-P", var chain, "DROP"]:
                    dropPolicies.Add(chain);
                    chains[chain] = [];
                    break;
                case ["-P" or "-N", var chain, ..]:
                    chains[chain] = [];
                    break;
                case ["-A", var chain, .. var rest] when chains.TryGetValue(chain, out var rules):
                    var text = rest.FirstOrDefault("");
                    rules.Add(ParseRule(text, chains.ContainsKey) with { Text = text });
                    break;
            }
        }

        var table = new FilterTable(chains, dropPolicies);
        foreach (var (chain, texts) in ours.SelectMany(texts => table.PlacesBelow(texts.Key).Select(chain => (chain, texts))).ToList())
        {
            chains[chain] = chains[chain].ConvertAll(rule => texts.Contains(rule.Text) ? rule with { IsOurs = true } : rule);
        }

        return table;
    }

    private static FilterRule ParseRule(string text, Func<string, bool> isChain)
    {
        var words = Word().Matches(text).Select(match => match.Value).ToList();
        List<Func<Packet, bool?>> conditions = [];
        var (scope, action, target) = (FilterScope.Everything, FilterAction.Continue, (string?)null);
        for (var i = 0; i < words.Count; i++)
        {
            var (option, value) = (words[i], words.ElementAtOrDefault(i + 1) ?? "");
            if (option is "-j" or "-g")
            {
                target = isChain(value) ? value : null;
                action = target is null ? ActionOf(value) : option == "-j" ? FilterAction.Jump : FilterAction.Goto;
                break;
            }

            if (option == "--comment" || (option == "-m" && IsModuleWithKnownOptions(value)))
            {
                i++;
            }
            else if (option.StartsWith('-'))
            {
                var isNegated = i > 0 && words[i - 1] == "!";
                var operands = option == "--tcp-flags" ? $"{value} {words.ElementAtOrDefault(i + 2)}" : value;
                conditions.Add(packet => Test(option, operands, packet) ^ isNegated);
                scope = scope == FilterScope.Everything && option == "-p" ? FilterScope.Protocol : FilterScope.Specific;
            }
        }

        return new FilterRule(action, scope, packet => conditions.Aggregate((bool?)true, (all, test) => all & test(packet)))
        {
            Target = target,
            NamesPort = (ValueOf("--dport") ?? ValueOf("--dports")) is { } ports
                ? (protocol, port) => IsProtocol(ValueOf("-p"), protocol) && IsPort(ports, port) == true
                : null,
        };

        string? ValueOf(string option) => words.SkipWhile(word => word != option).ElementAtOrDefault(1);
    }

    private static bool IsModuleWithKnownOptions(string module) =>
        module is "comment" or "tcp" or "udp" or "multiport" or "conntrack" or "state" or "addrtype" or "connmark";

    private static FilterAction ActionOf(string target) => target switch
    {
        "ACCEPT" => FilterAction.Accept,
        "DROP" => FilterAction.Drop,
        "REJECT" => FilterAction.Reject,
        "RETURN" => FilterAction.Return,
        "LOG" or "NFLOG" => FilterAction.Log,
        "MARK" or "CONNMARK" or "TCPMSS" or "SET" or "AUDIT" => FilterAction.Continue,
        _ => FilterAction.Unknown,
    };

    private static bool? Test(string option, string value, Packet packet) => option switch
    {
        "-i" => IsLink(value, packet.In),
        "-o" => IsLink(value, packet.Out),
        "-p" => IsProtocol(value, packet.Protocol),
        "--sport" or "--sports" => IsPort(value, packet.SourcePort),
        "--dport" or "--dports" => IsPort(value, packet.DestinationPort),
        "--state" or "--ctstate" => value.Split(',').Any(state =>
            state == (packet.IsEstablished ? "ESTABLISHED" : "NEW") || (state == "DNAT" && packet.IsDnat)),
        "-s" => IsIn(value, packet.Source),
        "-d" => IsIn(value, packet.Destination),
        "--tcp-flags" when packet.IsSyn && value.Split(' ') is [var mask, var set] =>
            set == (mask.Split(',').Contains("SYN") ? "SYN" : "NONE"),
        "--mark" when value == KeptMark => packet.IsKept,
        "--dst-type" => value.Split(',').Contains(packet.Out == default ? "LOCAL" : "UNICAST"),
        _ => null,
    };

    private static bool IsProtocol(string? value, byte protocol) =>
        value == $"{protocol}" || value == protocol switch { Packet.Tcp => "tcp", Packet.Udp => "udp", Packet.Esp => "esp", _ => "sctp" };

    private static bool? IsIn(string subnet, IPAddress? address) =>
        address is not null && IPNetwork.TryParse(subnet, out var network) ? network.Contains(address) : null;

    private static bool IsLink(string pattern, PacketLink link) =>
        pattern.EndsWith('+') ? (link.Name ?? "").StartsWith(pattern[..^1], StringComparison.Ordinal) : link.Name == pattern;

    private static bool? IsPort(string ranges, ushort? port) => port is null ? null : ranges.Split(',').Select(range => range.Split(':'))
        .Any(ends => int.TryParse(ends[0], CultureInfo.InvariantCulture, out var first) && first <= port
            && int.TryParse(ends[^1], CultureInfo.InvariantCulture, out var last) && port <= last);

    // Comments and log prefixes are in double quotes, with backslash escapes.
    [GeneratedRegex("""
        "(?:[^"\\]|\\.)*"|\S+
        """)]
    private static partial Regex Word();
}
