using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Makes replies from published ports follow the host's source-based routing (<c>ip rule add from ADDRESS table N</c>), as replies from the
/// host's own sockets do. A host without such rules gets nothing. Not thread-safe.
/// </summary>
/// <remarks>
/// A reply is routed before DNAT is undone, so the owner's rules do not see the address that the client asked. Both directions of such a
/// flow get a packet mark for that address, and the owner's rules are repeated for the mark. Requests need it for the reverse path check.
/// </remarks>
internal sealed class ReplyRouting(RoutingMeshOptions options, NfFamily family, NfTablesSocket netfilter)
{
    public const string TableName = "swarmnet_replies";

    // The kernel takes any number but 0 for "on". This one tells a later process that the setting is not the owner's.
    private const string TurnedOnHere = "2";

    private readonly NfTable _table = new(family, TableName);
    private bool? _isPublishing;
    private (NfTableSnapshot Table, HashSet<RuleEntry> Rules)? _made;

    public void SetPublishing(bool isPublishing)
    {
        if (_isPublishing != isPublishing)
        {
            Reconcile(isPublishing, inspectOnly: false);
            _isPublishing = isPublishing;
        }
    }

    /// <summary>That the host has other rules or addresses than before is no repair.</summary>
    public List<Repair> Repair(bool inspectOnly) => _isPublishing is true ? Reconcile(isPublishing: true, inspectOnly) : [];

    public static IReadOnlyList<RuleEntry> ReadRules(Rtnetlink links, bool isIPv6)
    {
        try
        {
            return links.GetRules(isIPv6);
        }
        catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno))
        {
            // A kernel without policy routing.
            return [];
        }
    }

    private List<Repair> Reconcile(bool isPublishing, bool inspectOnly)
    {
        using var links = Rtnetlink.Open(options.Namespace);
        bool isIPv6 = family == NfFamily.Ip6;
        IReadOnlyList<RuleEntry> rules = ReadRules(links, isIPv6);
        bool isNeeded = isPublishing && rules.Any(ReplyPlan.SelectsBySource);
        var plan = new ReplyPlan(options, isIPv6, rules, isNeeded ? links.GetAddresses() : [], index => links.FindLink(index));
        HashSet<RuleEntry> wanted = [.. plan.Rules];
        var table = new ManagedNfTable(netfilter, _table, () => plan.Define(_table));
        NfTableSnapshot snapshot = table.Wanted();
        bool isAsBefore = _made is { } made && made.Rules.SetEquals(wanted) && made.Table.DifferencesFrom(snapshot).Count == 0;
        var routing = new ManagedEntries<RoutingEntry>(
            () => [.. wanted], () => [.. rules.Where(ReplyPlan.IsOurs)], differences => links.Execute(RoutingEntry.Encode(differences)));
        List<Repair> repairs = [.. routing.Repair(inspectOnly), .. table.Repair(inspectOnly)];
        if (!inspectOnly)
        {
            _made = (snapshot, wanted);
            IEnumerable<string> before = rules.Where(ReplyPlan.IsOurs).Select(static rule => rule.InInterface).OfType<string>();
            foreach (string link in isIPv6 ? [] : plan.Links.Union(before))
            {
                // Without it the reverse path check ignores marks.
                string setting = $"net/ipv4/conf/{link}/src_valid_mark";
                (string from, string to) = plan.Links.Contains(link) ? ("0", TurnedOnHere) : (TurnedOnHere, "0");
                if (HostSysctl.TryGet(options.Namespace, setting) == from)
                {
                    HostSysctl.TrySet(options.Namespace, setting, to);
                }
            }
        }

        return isAsBefore ? repairs : [];
    }
}
