using SwarmNet.Engine.Firewall;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// The bridges and tunnels that a host had while it did not forward one address family. They stay unrouted, as its cards do, unless a
/// forward rule names them. Not thread-safe.
/// </summary>
/// <param name="recordPath">The file that remembers them until the next boot; null for none.</param>
/// <param name="kept">The links that were routed before an upgrade.</param>
/// <param name="ipv6">The address family.</param>
internal sealed class UnroutedLinks(string? recordPath, IReadOnlyList<string> kept, bool ipv6)
{
    private SortedSet<string>? _names;
    private List<(string From, string To)>? _routed;
    private List<string> _unexplained = [];

    /// <summary>Notes the links that do not forward now, and returns what the guard needs to know.</summary>
    public ForwardingLinks Observe(NetworkNamespace host)
    {
        var links = Read();
        _names ??=
            new(recordPath is not null && StoredPath.IsFile(recordPath) ? File.ReadAllLines(recordPath) : [], StringComparer.Ordinal);
        var count = _names.Count;
        _names.UnionWith(links.Where(link => !ForwardingGuard.IsCard(link) && !kept.Contains(link.Name) && IsOff(host, link.Name))
            .Select(link => link.Name));
        if (_names.Count > count)
        {
            Record();
        }

        if (_routed is null || _names.Count > count)
        {
            using var snapshot = links.Count > 1 ? FirewallSnapshot.Read([]) : null;
            Follow(snapshot?.Firewalls ?? []);
        }

        // With br_netfilter, the frames between two ports of a bridge pass the forward hook too.
        var bridges = links.Where(link => link.Kind == "bridge" && _names.Contains(link.Name)).Select(link => (link.Name, link.Name));
        return new() { Unrouted = [.. _names], Routed = [.. _routed!.Union(bridges)] };
    }

    /// <summary>Takes the host's forward rules.</summary>
    public void Follow(IReadOnlyList<IFirewall> firewalls)
    {
        var (links, rules) = (Read(), new RoutedLinks(firewalls, ipv6));
        var guarded = links.Where(link => ForwardingGuard.IsCard(link) || _names?.Contains(link.Name) == true)
            .Select(AsPacketLink).ToList();
        _routed = [.. from one in guarded from other in guarded where rules.Accepts(one, other) select (one.Name!, other.Name!)];
        _unexplained =
        [
            .. links.Where(link => link.IsUp && kept.Contains(link.Name))
                .Where(link => guarded.Count > 0 && !guarded.Exists(other => rules.Names(AsPacketLink(link), other)))
                .Select(link => link.Name),
        ];
    }

    /// <summary>A warning for each link that is routed only because it was before an upgrade.</summary>
    public IEnumerable<NodeProblem> FindLeftovers() => _unexplained.Select(name => new NodeProblem
    {
        Kind = NodeProblem.Types.Area.Firewall,
        Subject = $"the link {name}",
        Text = "the host routes between it and its other links for any neighbour, because it did so before an upgrade",
        Remedy = $"add a forward rule that names {name}: one that drops what nobody needs, or one that accepts it",
        IsWarning = true,
    });

    /// <summary>Forwarding is off again.</summary>
    public void Forget()
    {
        (_names, _routed) = (new(StringComparer.Ordinal), null);
        Record();
    }

    private static PacketLink AsPacketLink(LinkEntry link) => new(link.Name, link.Index);

    private static List<LinkEntry> Read()
    {
        using var netlink = Rtnetlink.Open();
        return [.. netlink.GetLinks().Where(InputGate.Judges)];
    }

    private bool IsOff(NetworkNamespace host, string link) => ipv6
        ? host.TryGetSysctl("net/ipv6/conf/all/forwarding") == "0" && host.TryGetSysctl($"net/ipv6/conf/{link}/force_forwarding") != "1"
        : host.TryGetSysctl($"net/ipv4/conf/{link}/forwarding") == "0";

    private void Record()
    {
        try
        {
            if (recordPath is not null)
            {
                DurableFile.ReplaceUnsynced(recordPath, System.Text.Encoding.UTF8.GetBytes(string.Join('\n', _names!)), DurableFile.Public);
            }
        }
        catch (IOException)
        {
            // A full run folder must not keep containers from starting. This process still guards the links.
        }
    }
}
