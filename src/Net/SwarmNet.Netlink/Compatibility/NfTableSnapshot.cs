namespace SwarmNet.Netlink.NfTables;

public sealed partial class NfTableSnapshot
{
    /// <inheritdoc cref="NfTablesSocket.GetSnapshot"/>
    [Obsolete("Use NfTablesSocket.GetSnapshot.")]
    public static NfTableSnapshot Read(NetlinkSocket socket, NfTable table) => new NfTablesSocket(socket).GetSnapshot(table);
}
