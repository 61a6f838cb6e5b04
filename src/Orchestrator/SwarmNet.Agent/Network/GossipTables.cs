using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Gossip;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The endpoint tables on a gossip node, in Docker's records. Own announcements are put in order by one queue; foreign ones are read from the
/// node's snapshots.
/// </summary>
internal sealed partial class GossipTables : IEndpointTables, IAsyncDisposable
{
    private const string EndpointTable = "endpoint_table";
    private const string PeerTable = "overlay_peer_table";

    private readonly GossipNode _node;
    private readonly ILogger _logger;
    private readonly TableSubscription _subscription;
    private readonly Channel<Func<Task>> _queue = Channel.CreateUnbounded<Func<Task>>(new UnboundedChannelOptions { SingleReader = true });
    private readonly Dictionary<(string Network, string Table, string Key), byte[]> _own = []; // the queue's

    /// <summary>A record that has not changed stays the same endpoint, which <see cref="EndpointNames"/> passes over.</summary>
    private readonly ConditionalWeakTable<TableEntry, NetworkEndpoint?> _parsed = [];
    private readonly Task _loops;
    private readonly ulong _restarts;
    private volatile GossipTables? _before;

    /// <param name="node">Has the tables.</param>
    /// <param name="logger">Where failures go.</param>
    /// <param name="before">Those of this node's failed gossip node, whose place this one takes; null = there was none.</param>
    public GossipTables(GossipNode node, ILogger logger, GossipTables? before = null)
    {
        _node = node;
        _logger = logger;
        _restarts = before is null ? 0 : before._restarts + 1;
        // One that did not live to hear the others has nothing better than its predecessor.
        _before = before?._before ?? before;
        _subscription = node.Subscribe();
        _loops = Task.WhenAll(Task.Run(SendAsync), Task.Run(ListenAsync));
    }

    public event Action<string>? Changed;

    public void Join(string networkId) => Enqueue(() => _node.JoinNetworkAsync(networkId));

    public void Leave(string networkId) => Enqueue(async () =>
    {
        foreach (var key in _own.Keys.Where(o => o.Network == networkId).ToList())
        {
            _own.Remove(key);
        }

        await _node.LeaveNetworkAsync(networkId).ConfigureAwait(false);
    });

    public void AnnouncePeer(string networkId, string endpointId, PeerEntry peer) => Put(networkId, PeerTable, endpointId, EndpointRecords.ToBytes(peer));

    public void AnnounceEndpoint(string networkId, NetworkEndpoint endpoint) => Put(networkId, EndpointTable, endpoint.Id, EndpointRecords.ToBytes(endpoint));

    public void Withdraw(string networkId, string endpointId)
    {
        Delete(networkId, EndpointTable, endpointId);
        Delete(networkId, PeerTable, endpointId);
    }

    public IReadOnlyCollection<PeerEntry> Peers(string networkId) =>
        [.. Foreign(networkId, PeerTable).Select(e => EndpointRecords.ParsePeer(e.Key, e.Value, e.LamportTime)).OfType<PeerEntry>()];

    public IReadOnlyCollection<NetworkEndpoint> Endpoints(string networkId) =>
        [.. Foreign(networkId, EndpointTable).Select(entry => _parsed.GetValue(entry, static e => EndpointRecords.ParseEndpoint(e.Key, e.Value))).OfType<NetworkEndpoint>()];

    /// <summary>Ends when everything announced so far is in the node's own tables.</summary>
    public Task FlushAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(() =>
        {
            done.SetResult();
            return Task.CompletedTask;
        });
        return done.Task;
    }

    /// <summary>Whether what a failed gossip node had heard still counts.</summary>
    public bool IsTakingOver => _before is not null;

    /// <summary>What the failed gossip node had heard counts no more: this one has heard all.</summary>
    public void EndTakeover()
    {
        if (_before is not null)
        {
            _before = null;
            Changed?.Invoke("");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        _subscription.Dispose();
        await _loops.ConfigureAwait(false);
    }

    private IEnumerable<TableEntry> Foreign(string networkId, string table) =>
        EndpointKey.Newest([.. Heard(networkId, table), .. _before?.Heard(networkId, table) ?? []], static e => e.Key);

    private IEnumerable<TableEntry> Heard(string networkId, string table) => _node.Entries(networkId, table).Values.Where(e => e.OwnerNode != _node.NodeName);

    private void Put(string networkId, string table, string endpointId, byte[] bytes) => Enqueue(async () =>
    {
        var key = EndpointKey.Later(endpointId, _restarts);
        if (!_own.TryGetValue((networkId, table, key), out var before))
        {
            await _node.CreateEntryAsync(networkId, table, key, bytes).ConfigureAwait(false);
        }
        else if (before.AsSpan().SequenceEqual(bytes))
        {
            return;
        }
        else if (table == PeerTable)
        {
            // Docker's engines take an update in this table for a removal (libnetwork handleDriverTableEvent).
            await _node.DeleteEntryAsync(networkId, table, key).ConfigureAwait(false);
            _own.Remove((networkId, table, key));
            await _node.CreateEntryAsync(networkId, table, key, bytes).ConfigureAwait(false);
        }
        else
        {
            await _node.UpdateEntryAsync(networkId, table, key, bytes).ConfigureAwait(false);
        }

        _own[(networkId, table, key)] = bytes;
    });

    private void Delete(string networkId, string table, string endpointId) => Enqueue(() =>
    {
        var key = EndpointKey.Later(endpointId, _restarts);
        return _own.Remove((networkId, table, key)) ? _node.DeleteEntryAsync(networkId, table, key) : Task.CompletedTask;
    });

    private void Enqueue(Func<Task> send) => _queue.Writer.TryWrite(send);

    private async Task SendAsync()
    {
        await foreach (var send in _queue.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            try
            {
                await send().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                LogNotAnnounced(e.Message);
            }
        }
    }

    private async Task ListenAsync()
    {
        await foreach (var change in _subscription.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            try
            {
                Changed?.Invoke(change.NetworkId);
            }
            catch (Exception e)
            {
                LogNotHeard(change.NetworkId, e);
            }
        }
    }

    [LoggerMessage(3020, LogLevel.Warning, "An announcement was not made: {Reason}")]
    private partial void LogNotAnnounced(string reason);

    [LoggerMessage(3021, LogLevel.Error, "A change in network {NetworkId} was not taken up")]
    private partial void LogNotHeard(string networkId, Exception error);
}
