using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Lists the flows whose destination a host has translated. A walk finds those of both address families, so the two meshes of a host use
/// one listing if it was begun after the changes of both. Thread-safe.
/// </summary>
internal sealed class TranslatedFlows
{
    private readonly Lock _lock = new();

    // A busy host's list is large, and only useful for a moment.
    private readonly WeakReference<IReadOnlyList<ConntrackFlow>?> _last = new(null);
    private (NetworkNamespace? Namespace, long Change) _listedAfter;
    private long _changes;

    /// <summary>Call it after a change of the kernel's maps, and give the result to <see cref="List"/>.</summary>
    public long NoteChange() => Interlocked.Increment(ref _changes);

    public IReadOnlyList<ConntrackFlow> List(NetworkNamespace? ns, ConntrackSocket socket, long change)
    {
        lock (_lock)
        {
            if (_listedAfter.Namespace != ns || _listedAfter.Change < change || !_last.TryGetTarget(out var flows))
            {
                long changes = Interlocked.Read(ref _changes);
                _last.SetTarget(flows = socket.GetFlows(new ConntrackFilter { StatusSet = ConntrackStatus.DestinationNat }));
                _listedAfter = (ns, changes);
            }

            return flows;
        }
    }
}
