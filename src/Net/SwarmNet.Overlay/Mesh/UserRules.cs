using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The tables in which the host's owner says who may use published ports, one of each family. It is made, with an empty chain, when it is not there, and never touched
/// again; only a table that the owner has left as it was made is removed with the mesh.
/// </summary>
internal static class UserRules
{
    /// <summary>Name of the tables.</summary>
    public const string TableName = "swarmnet_user";

    /// <summary>The owner's chain: sees the packets of clients to published ports, translated already.</summary>
    public const string Chain = "published";

    /// <summary>Makes the table unless it is there, or shall only be looked for.</summary>
    public static List<Repair> Repair(NfTablesSocket socket, NfFamily family, bool inspectOnly)
    {
        var table = new NfTable(family, TableName);
        if (socket.FindTable(table) is not null)
        {
            return [];
        }

        if (!inspectOnly)
        {
            socket.Execute(Define(table));
        }

        return [new Repair($"table {TableName}", "was missing")];
    }

    /// <summary>Whether there are rules beside the one that leads to the owner's chain.</summary>
    public static bool AreUsed(NfTablesSocket socket, NfFamily family) => socket.GetRules(new NfTable(family, TableName)).Count > 1;

    /// <summary>Removes the table when it is as it was made: nobody has put anything into it.</summary>
    public static void DeleteUnused(NfTablesSocket socket, NfFamily family)
    {
        var table = new NfTable(family, TableName);
        var managed = new ManagedNfTable(socket, table, () => Define(table));
        if (managed.Compare().Count == 0)
        {
            managed.Delete();
        }
    }

    private static NfTablesBatch Define(NfTable table)
    {
        var batch = new NfTablesBatch();
        batch.AddTable(table)
            .AddChain(table, Chain)
            .AddBaseChain(table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter - 10);
        return batch.AddRule(table, "forward").ConntrackStatus(ConntrackStatus.DestinationNat).ConntrackDirection(NfCtDirection.Original).Jump(Chain);
    }
}
