namespace SwarmNet.Netlink.NfTables;

public sealed partial class NfTablesBatch
{
    /// <inheritdoc cref="NfTablesSocket.Execute"/>
    [Obsolete("Use NfTablesSocket.Execute.")]
    public void Execute(NetlinkSocket socket) => new NfTablesSocket(socket).Execute(this);
}
