using SwarmNet.Gossip.Tables;

namespace SwarmNet.Gossip;

public sealed partial class NetworkDb
{
    /// <summary>Lets the node own these tables: they end when it stops. Returns what the node must do before it leaves.</summary>
    internal Action TransferToNode()
    {
        Node.Host.Stopping.Register(() => TableTelemetry.Stores.TryRemove(_core.Rows, out _));
        return () => Node.Host.Run(_ => _core.Roster.Announce(isLeaving: true));
    }
}
