using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>What the gossip's tables should hold. One pass over the tasks serves all nodes for five seconds, and until the store changes. Thread-safe.</summary>
internal sealed class NetworkDigests
{
    private static readonly TimeSpan s_life = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private Dictionary<string, ulong> _digests = [];
    private ulong _index;
    private TimeSpan _validUntil;

    /// <summary>
    /// By network, the <see cref="AddressDigest"/> of the services' tasks that run on it. Null while another call makes the pass:
    /// heartbeats must not queue behind that, and their nodes ask again.
    /// </summary>
    public IReadOnlyDictionary<string, ulong>? TryGet(StoreView view, TimeSpan now)
    {
        if (!_lock.TryEnter())
        {
            return null;
        }

        try
        {
            if (view.Index != _index && now >= _validUntil)
            {
                (_index, _validUntil) = (view.Index, now + s_life);
                _digests = view.Tasks.All
                    .Where(task => task is { ServiceId.Length: > 0, DesiredState: < TaskState.Shutdown } && ReplicaNames.Serves(task))
                    .Where(task => view.Nodes.Get(task.NodeId) is { } node && node.Status?.State != NodeState.Down)
                    .SelectMany(task => task.Networks)
                    .GroupBy(attachment => attachment.Network.Id, attachment => IPAddress.TryParse(attachment.Addresses.FirstOrDefault()?.Split('/')[0], out var address) ? address : null)
                    .ToDictionary(network => network.Key, network => AddressDigest.Of(network.OfType<IPAddress>()));
            }

            return _digests;
        }
        finally
        {
            _lock.Exit();
        }
    }
}
