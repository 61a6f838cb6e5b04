using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The table in which the host's owner says who may use published ports. It is made, with an empty chain, when it is not there, and never touched
/// again; only a table that the owner has left as it was made is removed with the mesh.
/// </summary>
internal static class UserRules
{
    /// <summary>Name of the table (family ip).</summary>
    public const string TableName = "swarmnet_user";

    /// <summary>The owner's chain: sees the packets of clients to published ports, translated already.</summary>
    public const string Chain = "published";

    private const uint DestinationTranslated = 0x20;
    private static readonly NfTable _table = new(NfFamily.Ip, TableName);

    /// <summary>Makes the table unless it is there, or shall only be looked for. True when it was not there.</summary>
    public static bool Ensure(NfTablesSocket socket, bool inspectOnly = false)
    {
        if (socket.FindTable(_table) is not null)
        {
            return false;
        }

        if (!inspectOnly)
        {
            socket.Execute(Define());
        }

        return true;
    }

    /// <summary>Removes the table when it is as it was made: nobody has put anything into it.</summary>
    public static void DeleteUnused(NfTablesSocket socket)
    {
        var table = new ManagedTable(socket, _table, Define);
        if (table.Compare().Count == 0)
        {
            table.Delete();
        }
    }

    private static NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        batch.AddTable(_table)
            .AddChain(_table, Chain)
            .AddBaseChain(_table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter - 10);
        return batch.AddRule(_table, "forward").ConntrackAny(NfCtKey.Status, DestinationTranslated)
            .Conntrack(NfCtKey.Direction, NfRegister.R0).Equal(NfRegister.R0, [0]).Verdict(NfVerdict.Jump, Chain).End();
    }
}
