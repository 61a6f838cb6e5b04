using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Repairs;

/// <summary>A <see cref="ManagedTable"/> for a transaction that is encoded already.</summary>
internal sealed class TableRepair(NfTable table, Predicate<NfDifference> ignores)
{
    public List<NfDifference> Compare(NfTablesSocket socket, NfTablesBatch wanted) => new ManagedTable(socket, table, () => wanted) { Ignores = ignores }.Compare();

    public List<Repair> Run(NfTablesSocket socket, NfTablesBatch wanted, bool inspectOnly) => new ManagedTable(socket, table, () => wanted) { Ignores = ignores }.Repair(inspectOnly);

    public List<Repair> Describe(List<NfDifference> differences) => ManagedTable.Describe($"table {table.Name}", differences);
}
