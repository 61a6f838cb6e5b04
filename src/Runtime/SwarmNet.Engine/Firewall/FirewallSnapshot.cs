using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Engine.Firewall;

/// <summary>The firewall tables of this host, whichever of iptables-legacy, iptables-nft and nftables made them.</summary>
internal sealed class FirewallSnapshot : IDisposable
{
    private const string NotInstalled = "is not installed";

    private readonly NfTablesSocket _socket = NfTablesSocket.Open();

    private FirewallSnapshot()
    {
    }

    public List<IFirewall> Firewalls { get; } = [];

    /// <summary>Why tables of iptables could not be read.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Whether iptables-legacy is in use. The kernel sends no notifications about its tables.</summary>
    public static bool HasLegacy => HasLegacyTable(ipv6: false) || HasLegacyTable(ipv6: true);

    /// <param name="known">The rules that SwarmNet adds.</param>
    /// <exception cref="Netlink.NetlinkException">The kernel refused.</exception>
    public static FirewallSnapshot Read(IReadOnlyList<ForwardRule> known)
    {
        var snapshot = new FirewallSnapshot();
        try
        {
            snapshot.ReadLegacy(ipv6: false, known);
            snapshot.ReadLegacy(ipv6: true, known);
            foreach (var table in new[] { NfFamily.Ip, NfFamily.Ip6, NfFamily.Inet }.SelectMany(snapshot._socket.GetTables))
            {
                snapshot.ReadTable(table, known);
            }

            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>The kernel is asked, because iptables would create the table by listing it.</summary>
    private static bool HasLegacyTable(bool ipv6)
    {
        var names = ipv6 ? "/proc/net/ip6_tables_names" : "/proc/net/ip_tables_names";
        return File.Exists(names) && File.ReadLines(names).Contains(HostWatch.FilterTable);
    }

    private void ReadLegacy(bool ipv6, IReadOnlyList<ForwardRule> known)
    {
        if (HasLegacyTable(ipv6) && TryIptables(ipv6, isLegacy: true, known) is { } error)
        {
            Errors.Add(error);
        }
    }

    private void ReadTable(NfTableEntry entry, IReadOnlyList<ForwardRule> known)
    {
        if (HostWatch.IsOurTable(entry.Table.Name) || entry.Flags.HasFlag(NfTableFlags.Dormant))
        {
            return;
        }

        var chains = _socket.GetChains(entry.Table);
        var hooked = chains
            .Where(chain => chain.Base is { Type: NfChainType.Filter, Hook: NfHook.Input or NfHook.Forward or NfHook.Output }).ToList();

        // iptables-nft makes the chain FORWARD only for its first rule.
        var hasUserRules = chains.Any(chain => chain.Name == UserChain.Name) && _socket.GetRules(entry.Table, UserChain.Name).Count > 0;
        if (hooked.Count == 0 && !hasUserRules)
        {
            return;
        }

        // A table can have the names that iptables uses and yet hold native rules, which iptables calls incompatible.
        if (entry.Table is { Name: HostWatch.FilterTable, Family: not NfFamily.Inet }
            && hooked.All(chain => chain.Name is "INPUT" or "FORWARD" or "OUTPUT"))
        {
            var error = TryIptables(entry.Table.Family == NfFamily.Ip6, isLegacy: false, known);
            if (error is null)
            {
                return;
            }

            if (!error.Contains("incompatible", StringComparison.Ordinal) && !error.EndsWith(NotInstalled, StringComparison.Ordinal))
            {
                Errors.Add(error);
                return;
            }
        }

        Firewalls.Add(new NftFirewall(_socket, entry, chains));
    }

    /// <returns>Null, or why the table cannot be read.</returns>
    private string? TryIptables(bool ipv6, bool isLegacy, IReadOnlyList<ForwardRule> known)
    {
        try
        {
            if (IptablesProgram.Find(ipv6, isLegacy) is not { } program)
            {
                return $"{(ipv6 ? "ip6tables" : "iptables")}-{(isLegacy ? "legacy" : "nft")} {NotInstalled}";
            }

            Firewalls.Add(new IptablesFirewall(program, ipv6, known));
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }
}
