using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Firewall;

/// <summary>
/// An nftables table of another program or of the administrator. An accept in one table cannot overrule a drop in another, so our rules
/// go into each of its forward chains that denies by default.
/// </summary>
internal sealed class NftFirewall : IFirewall
{
    private const string CommentPrefix = "SwarmNet: ", KeptComment = CommentPrefix + "ports that an upgrade has kept open";

    private readonly NfTablesSocket _socket;
    private readonly NfTable _table;
    private readonly bool _mayEdit;
    private readonly List<string> _outputChains;
    private readonly Dictionary<string, IReadOnlyList<NfElement>> _elements = [];
    private readonly Dictionary<string, bool> _intervals = [];

    /// <summary>Reads the table's rules. The socket must stay open while this is used.</summary>
    public NftFirewall(NfTablesSocket socket, NfTableEntry entry, IReadOnlyList<NfChainEntry> chains)
    {
        (_socket, _table) = (socket, entry.Table);
        var entries = socket.GetRules(_table);
        var reader = new NftRuleReader(ElementsOf, IsInterval);
        var rules = entries.ToLookup(rule => rule.Chain);
        Table = new FilterTable(
            chains.ToDictionary(chain => chain.Name, chain => rules[chain.Name].SelectMany(Read).ToList()),
            chains.Where(chain => chain.Base?.Policy == NfVerdict.Drop).Select(chain => chain.Name).ToHashSet());
        InputChains = [.. chains.Where(chain => chain.Base?.Hook == NfHook.Input).Select(chain => chain.Name)];
        ForwardChains = [.. chains.Where(chain => chain.Base?.Hook == NfHook.Forward).Select(chain => chain.Name)];
        _outputChains =
            [.. chains.Where(chain => chain.Base is { Hook: NfHook.Output, Type: NfChainType.Filter }).Select(chain => chain.Name)];

        // iptables refuses to work with a table that has native conntrack expressions, as our rules do.
        var isOfIptables = entries.Any(rule => rule.Expressions.Any(part => part is NfExpression.Unknown { Name: "match" or "target" }))
            || (_table is { Family: not NfFamily.Inet, Name: "mangle" or "security" }
                && (ForwardChains.Contains("FORWARD") || _outputChains.Contains("OUTPUT")));
        _mayEdit = !isOfIptables && !IsFirewalld && !entry.Flags.HasFlag(NfTableFlags.Owner);

        IEnumerable<FilterRule> Read(NfRuleEntry rule) => reader.Read(rule).Select(read => read with
        {
            Handle = rule.Handle,
            Text = rule.Comment ?? "",
            Matches = rule.Comment == KeptComment ? packet => packet.IsKept : read.Matches,
            IsOurs = rule.Comment?.StartsWith(CommentPrefix, StringComparison.Ordinal) == true,
        });
    }

    public string Name => $"nftables table {TableName}";

    public FilterTable Table { get; }

    public IReadOnlyList<string> InputChains { get; }

    public IReadOnlyList<string> ForwardChains { get; }

    public bool IsFirewalld => _table.Name == HostWatch.FirewalldTable;

    private string TableName => $"{_table.Family switch { NfFamily.Ip => "ip", NfFamily.Ip6 => "ip6", _ => "inet" }} {_table.Name}";

    public bool Filters(bool ipv6) => _table.Family != (ipv6 ? NfFamily.Ip : NfFamily.Ip6);

    public bool SetRules(IReadOnlyList<ForwardRule> rules)
    {
        var wanted = rules.Where(rule => rule.HasIPv6 || Filters(ipv6: false)).SelectMany(Expand).ToList();
        var places = ForwardChains.Select(chain => (Place: Table.Place(chain), Rules: wanted.FindAll(one => one.Rule.IsForward)))
            .Concat(_outputChains.Select(chain => (Place: Table.Front(chain), Rules: wanted.FindAll(one => one.Rule.ComesFirst))))
            .Concat(_outputChains.Select(
                chain => (Place: Table.Place(chain), Rules: wanted.FindAll(one => one.Rule is { IsOutput: true, ComesFirst: false }))))
            .Concat(InputChains.Select(chain => (Place: Table.Place(chain), Rules: wanted.FindAll(one => one.Rule.IsInput))))
            .Where(one => _mayEdit && one.Place.DeniesByDefault).ToList();
        if (Table.HasInPlace([.. places.Select(one => (one.Place, (IReadOnlyList<string>)one.Rules.ConvertAll(rule => rule.Comment)))]))
        {
            return false;
        }

        var batch = new NfTablesBatch();
        foreach (var (chain, old) in Table.OurRules.DistinctBy(old => old.Rule.Handle))
        {
            batch.DeleteRule(_table, chain, old.Handle);
        }

        foreach (var (place, (rule, isDnat, comment)) in places.SelectMany(one => one.Rules.Select(rule => (one.Place, rule))))
        {
            var added = Table.ForeignRules(place.Chain).ElementAtOrDefault(place.Index) is { } next
                ? batch.InsertRuleBefore(_table, place.Chain, next.Handle)
                : batch.AddRule(_table, place.Chain);
            added = rule.IsForKeptPorts ? added.ConntrackMark(InputGate.Mark)
                : rule.IsFrom ? added.InInterface(rule.Interface)
                : added.OutInterface(rule.Interface);
            added = isDnat ? added.ConntrackStatus(ConntrackStatus.DestinationNat)
                : rule.IsTracked ? added.ConntrackState(NfCtState.Established | NfCtState.Related)
                : added;
            added.Accept(comment);
        }

        _socket.Execute(batch);
        return true;
    }

    public string CommandFor(string chain, ForwardRule rule) => IsFirewalld
        ? $"firewall-cmd --permanent --zone=trusted --add-interface={rule.Interface.Replace('*', '+')}; firewall-cmd --reload"
        : string.Join("; ", Expand(rule).Select(one => Insert(
            chain,
            $"{(rule.IsFrom ? "iifname" : "oifname")} \"{rule.Interface}\""
            + (one.IsDnat ? " ct status dnat" : rule.IsTracked ? " ct state established,related" : ""))));

    public string CommandFor(string chain, HostPort port, bool accepts = true) => (IsFirewalld, accepts) switch
    {
        (true, true) => $"firewall-cmd --permanent --add-{(port.IsEsp ? "protocol" : "port")}={port}; firewall-cmd --reload",
        (true, false) => $"firewall-cmd --permanent --add-rich-rule='rule port port={port.Numbers('-')} protocol={port.Protocol} reject'; "
            + "firewall-cmd --reload",
        _ => Insert(chain, port.IsEsp ? "meta l4proto esp" : $"{port.Protocol} dport {port.Numbers('-')}", accepts),
    };

    /// <summary>nftables has no "or" between conntrack state and status, so a tracked rule becomes two.</summary>
    private static (ForwardRule Rule, bool IsDnat, string Comment)[] Expand(ForwardRule rule) =>
        rule.IsForKeptPorts ? [(rule, false, KeptComment)]
        : rule.IsTracked
        ? [(rule, false, $"{CommentPrefix}replies to {rule.Interface}"), (rule, true, $"{CommentPrefix}published on {rule.Interface}")]
        : [(rule, false, $"{CommentPrefix}{(rule.IsFrom ? "from" : "to")} {rule.Interface}")];

    private string Insert(string chain, string match, bool accepts = true) =>
        $"nft 'insert rule {TableName} {chain} {match} {(accepts ? "accept" : "drop")}'";

    private IReadOnlyList<NfElement> ElementsOf(string set) =>
        _elements.TryGetValue(set, out var known) ? known : _elements[set] = _socket.GetElements(_table, set);

    private bool IsInterval(string set) => _intervals.TryGetValue(set, out var known)
        ? known
        : _intervals[set] = _socket.FindSet(_table, set)?.Set.Flags.HasFlag(NfSetFlags.Interval) == true;
}
