using System.ComponentModel;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Reads nf_tables objects over a NETLINK_NETFILTER socket that the caller owns.</summary>
[Obsolete("Use NfTablesSocket.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NfTablesQuery
{
    /// <summary>Whether the table exists.</summary>
    public static bool TableExists(NetlinkSocket socket, NfTable table) => new NfTablesSocket(socket).FindTable(table) is not null;

    /// <inheritdoc cref="NfTablesSocket.GetGeneration"/>
    public static uint GetGeneration(NetlinkSocket socket) => new NfTablesSocket(socket).GetGeneration();

    /// <summary>Names of all tables of a family.</summary>
    public static List<string> ListTables(NetlinkSocket socket, NfFamily family) =>
        GetTables(socket, family).ConvertAll(entry => entry.Table.Name);

    /// <summary>Names of the chains of a table; empty when there is no such table.</summary>
    public static List<string> ListChains(NetlinkSocket socket, NfTable table) => GetChains(socket, table).ConvertAll(entry => entry.Name);

    /// <summary>Names of the sets and maps of a table; empty when there is no such table.</summary>
    public static List<string> ListSets(NetlinkSocket socket, NfTable table) => GetSets(socket, table).ConvertAll(entry => entry.Set.Name);

    /// <inheritdoc cref="NfTablesSocket.GetTables"/>
    public static List<NfTableEntry> GetTables(NetlinkSocket socket, NfFamily family) => [.. new NfTablesSocket(socket).GetTables(family)];

    /// <inheritdoc cref="NfTablesSocket.GetChains"/>
    public static List<NfChainEntry> GetChains(NetlinkSocket socket, NfTable table) => [.. new NfTablesSocket(socket).GetChains(table)];

    /// <inheritdoc cref="NfTablesSocket.GetRules"/>
    public static List<NfRuleEntry> GetRules(NetlinkSocket socket, NfTable table, string? chain = null) =>
        [.. new NfTablesSocket(socket).GetRules(table, chain)];

    /// <inheritdoc cref="NfTablesSocket.GetSets"/>
    public static List<NfSetEntry> GetSets(NetlinkSocket socket, NfTable table) => [.. new NfTablesSocket(socket).GetSets(table)];

    /// <inheritdoc cref="NfTablesSocket.GetObjects"/>
    public static List<NfObjectEntry> GetObjects(NetlinkSocket socket, NfTable table, bool reset = false) =>
        [.. new NfTablesSocket(socket).GetObjects(table, reset)];

    /// <inheritdoc cref="NfTablesSocket.GetElements"/>
    public static List<NfElement> ListElements(NetlinkSocket socket, NfTable table, string set) =>
        [.. new NfTablesSocket(socket).GetElements(table, set)];
}
