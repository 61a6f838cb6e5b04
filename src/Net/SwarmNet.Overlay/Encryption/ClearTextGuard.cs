using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>Keeps the table of <see cref="ClearTextRules"/> in one namespace. Not thread-safe; its owner locks.</summary>
internal sealed class ClearTextGuard(NetworkNamespace? ns, ushort port, AddressFamily family) : IDisposable
{
    private static readonly NfTable _table = ClearTextRules.Table;

    private readonly GuardTable _guard = new(ns, _table, ClearTextRules.VniLength, batch => ClearTextRules.Define(batch, port, family), $"table inet {_table.Name}");

    /// <summary>VNIs in the set; those of an earlier process among them from the first change on.</summary>
    public IEnumerable<uint> Vnis => _guard.Owners.Select(static key => ClearTextRules.Vni(key.Span));

    /// <summary>Packets dropped so far on their way out and in, and those of the self-test that were not. Zeros when the table is not there.</summary>
    public (ulong Out, ulong In, ulong Arrived) Counts
    {
        get
        {
            List<NfObject> objects = [.. _guard.Socket.GetObjects(_table).Select(static entry => entry.Object)];
            return (Packets(ClearTextRules.DroppedOut), Packets(ClearTextRules.DroppedIn), Packets(ClearTextRules.TestArrived));

            ulong Packets(string name) => objects.OfType<NfObject.Counter>().FirstOrDefault(counter => counter.Name == name)?.Packets ?? 0;
        }
    }

    /// <summary>Adds a VNI; false when it is there already.</summary>
    public bool Add(uint vni) => _guard.Set(ClearTextRules.Key(vni), [(ClearTextRules.Vnis, ClearTextRules.Key(vni))]) > 0;

    /// <summary>Removes a VNI; false when it is not there.</summary>
    public bool Remove(uint vni) => _guard.Remove(ClearTextRules.Key(vni));

    /// <inheritdoc cref="ManagedTable{TDifference}.Repair"/>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => _guard.Repair(inspectOnly);

    /// <inheritdoc cref="ManagedNfTable.Delete"/>
    public void Delete() => _guard.Delete();

    public void Dispose() => _guard.Dispose();
}
