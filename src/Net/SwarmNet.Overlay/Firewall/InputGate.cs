using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Firewall;

/// <summary>
/// Makes a published port as open as a program that listens on the host. The first packet of each flow from another host passes the
/// host's own input rules untranslated. If they accept it, it arrives on its link a second time and is translated. Later packets take
/// their usual way. The state is the kernel's. Not thread-safe.
/// </summary>
/// <remarks>
/// It covers the ports of a <see cref="Mesh.RoutingMesh"/>, an <see cref="Mesh.IPv6Mesh"/> and a <see cref="Gateway.HostGateway"/>. The
/// host itself and its containers are not asked for. It needs <c>nft_dup_ipv4</c>, <c>nft_dup_ipv6</c>, <c>cls_u32</c> and
/// <c>act_mirred</c>.
/// </remarks>
/// <param name="host">The host's namespace; null for that of the process. Nothing is made before <see cref="Repair"/>.</param>
public sealed class InputGate(NetworkNamespace? host = null) : IDisposable
{
    /// <summary>The name of its table in each family.</summary>
    public const string TableName = "swarmnet_input";

    /// <summary>The link by which an accepted packet goes back. The host's output rules must accept what leaves by it.</summary>
    public const string LinkName = "swarm_input";

    /// <summary>The connection mark that input rules see on packets to <see cref="GateExceptions.MarkedPorts"/>.</summary>
    public const uint Mark = 0x5357_4b50;

    private static readonly NfTable[] s_tables = [new(NfFamily.Ip, TableName), new(NfFamily.Ip6, TableName)];

    private readonly NfTablesSocket _netfilter = NfTablesSocket.Open(host);
    private (GateLinks Links, GateExceptions Exceptions)? _made;

    /// <summary>What the next <see cref="Repair"/> treats differently.</summary>
    public GateExceptions Exceptions { get; set; } = new();

    /// <summary>Whether the host has the gate, which an earlier process may have made.</summary>
    public bool Exists => _netfilter.FindTable(s_tables[0]) is not null;

    /// <summary>Whether the input rules judge what arrives on a link. Those of containers and the ports of a bridge are left out.</summary>
    public static bool Judges(LinkEntry link) => GateLinks.IsEntrance(link);

    /// <summary>Makes the gate, or corrects it. Call it when the host gets another link: until then, ports are closed there.</summary>
    /// <param name="inspectOnly">Whether to change nothing.</param>
    /// <returns>What somebody else has changed since the last call.</returns>
    /// <exception cref="NetlinkException">The kernel lacks something.</exception>
    /// <exception cref="OverlayException">Another link has the name <see cref="LinkName"/>.</exception>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        using var netlink = Rtnetlink.Open(host);
        GateLinks links = GateLinks.Of(netlink.GetLinks());
        bool isAsBefore = _made == (links, Exceptions);

        // The way back comes first, so that no accepted packet is lost.
        var wayBack = new GateLink(host, netlink);
        List<Repair> repairs = wayBack.Repair(links.Entrances, inspectOnly);
        if (netlink.FindLink(LinkName) is { } own)
        {
            foreach (NfTable table in s_tables.Where(table => table.Family == NfFamily.Ip || wayBack.HasIPv6))
            {
                var rules = new GateRules(table, own.Index, links, Exceptions);
                repairs.AddRange(new ManagedNfTable(_netfilter, table, rules.Define).Repair(inspectOnly));
            }
        }

        _made = inspectOnly ? _made : (links, Exceptions);
        return isAsBefore ? repairs : [];
    }

    /// <summary>The <see cref="GateExceptions.TrustedClients"/> that the kernel has, for a process that does not know them yet.</summary>
    public IReadOnlyList<IPAddress> ReadTrustedClients() =>
    [
        .. s_tables.Where(table => _netfilter.FindSet(table, GateRules.Trusted) is not null)
            .SelectMany(table => _netfilter.GetElements(table, GateRules.Trusted))
            .Select(static element => new IPAddress(element.Key.Span)),
    ];

    /// <summary>Removes the gate, if it exists. Published ports then pass by the input rules.</summary>
    public void Delete()
    {
        _made = null;
        Array.ForEach(s_tables, table => new ManagedNfTable(_netfilter, table, static () => new()).Delete());
        using var netlink = Rtnetlink.Open(host);
        new GateLink(host, netlink).Delete();
    }

    /// <summary>Closes the socket. The gate stays in force.</summary>
    public void Dispose() => _netfilter.Dispose();
}
