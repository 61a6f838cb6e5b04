using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>
/// Marks the frames of a network in the network's own namespace, before they reach its tunnel device. The device looks up its route with the mark, and so
/// finds the IPsec policy even when somebody has flushed the rules of the host's namespace. Not thread-safe; its owner locks.
/// </summary>
internal sealed class TunnelMark(NetworkNamespace network) : IDisposable
{
    private static readonly NfTable _table = new(NfFamily.Bridge, ClearTextRules.Table.Name);
    private readonly NfTablesSocket _socket = NfTablesSocket.Open(network);

    /// <inheritdoc cref="ManagedTable{TDifference}.Repair"/>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => new ManagedNfTable(_socket, _table, Define) { Title = $"table bridge {_table.Name}" }.Repair(inspectOnly);

    /// <summary>Whether the namespace of this socket marks its frames.</summary>
    public static bool IsIn(NfTablesSocket network) => network.FindTable(_table) is not null;

    public void Dispose() => _socket.Dispose();

    private static NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        batch.ReplaceTable(_table).AddBaseChain(_table, new NfBaseChain { Name = "postrouting", Hook = NfHook.Postrouting, Priority = NfPriority.Filter });
        // All frames: what leaves by an endpoint's port loses the mark where it enters the endpoint's namespace.
        return batch.AddRule(_table, "postrouting").SetMark(Transforms.Id).End();
    }
}
