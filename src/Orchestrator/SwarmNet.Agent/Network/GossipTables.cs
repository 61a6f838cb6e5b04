using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using SwarmNet.Gossip;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>The endpoint tables on a gossip node, in Docker's records.</summary>
internal sealed partial class GossipTables : IEndpointTables, IAsyncDisposable
{
    private const string EndpointTable = "endpoint_table";
    private const string PeerTable = "overlay_peer_table";

    private readonly NetworkDb _db;
    private readonly ILogger _logger;
    private readonly TableSubscription _subscription;
    private readonly Lock _announcing = new();

    /// <summary>A record that has not changed stays the same endpoint, which <see cref="EndpointNames"/> passes over.</summary>
    private readonly ConditionalWeakTable<TableEntry, NetworkEndpoint?> _parsed = [];
    private readonly Task _listening;
    private readonly ulong _restarts;
    private volatile GossipTables? _before;

    /// <param name="db">Has the tables.</param>
    /// <param name="logger">Where failures go.</param>
    /// <param name="before">Those of this node's failed gossip node, whose place this one takes; null = there was none.</param>
    public GossipTables(NetworkDb db, ILogger logger, GossipTables? before = null)
    {
        _db = db;
        _logger = logger;
        _restarts = before is null ? 0 : before._restarts + 1;
        // One that did not live to hear the others has nothing better than its predecessor.
        _before = before?._before ?? before;
        _subscription = db.Subscribe();
        _listening = Task.Run(ListenAsync);
    }

    public event Action<string>? Changed;

    public void Join(string networkId) => Announce(() => _db.JoinNetwork(networkId));

    public void Leave(string networkId) => Announce(() => _db.LeaveNetwork(networkId));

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
        [.. Parse(Foreign(networkId, EndpointTable))];

    /// <summary>The <see cref="AddressDigest"/> of the services' tasks that serve, this node's included; and of those among them that the table of peers has too.</summary>
    public (ulong Endpoints, ulong Peers) Digests(string networkId)
    {
        var serving = Parse(EndpointKey.Newest(_db.Entries(networkId, EndpointTable), static e => e.Key))
            .Where(e => e is { ServiceId.Length: > 0, IsDisabled: false }).Select(e => e.Address).ToList();
        var peers = _db.Entries(networkId, PeerTable).Select(e => EndpointRecords.ParsePeer(e.Key, e.Value, e.LamportTime)).OfType<PeerEntry>();
        return (AddressDigest.Of(serving), AddressDigest.Of(serving.Intersect(peers.Select(peer => peer.Address))));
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
        _subscription.Dispose();
        await _listening.ConfigureAwait(false);
    }

    private IEnumerable<NetworkEndpoint> Parse(IEnumerable<TableEntry> entries) =>
        entries.Select(entry => _parsed.GetValue(entry, static e => EndpointRecords.ParseEndpoint(e.Key, e.Value))).OfType<NetworkEndpoint>();

    private IEnumerable<TableEntry> Foreign(string networkId, string table) =>
        EndpointKey.Newest([.. Heard(networkId, table), .. _before?.Heard(networkId, table) ?? []], static e => e.Key);

    private IEnumerable<TableEntry> Heard(string networkId, string table) => _db.Entries(networkId, table).Where(e => e.OwnerNode != _db.Node.Self.Name);

    private void Put(string networkId, string table, string endpointId, byte[] bytes) => Announce(() =>
    {
        var key = EndpointKey.Later(endpointId, _restarts);
        if (_db.Find(networkId, table, key) is not { } before)
        {
            _db.CreateEntry(networkId, table, key, bytes);
        }
        else if (before.Value.Span.SequenceEqual(bytes))
        {
            return;
        }
        else if (table == PeerTable)
        {
            // Docker's engines take an update in this table for a removal (libnetwork handleDriverTableEvent).
            _db.DeleteEntry(networkId, table, key);
            _db.CreateEntry(networkId, table, key, bytes);
        }
        else
        {
            _db.UpdateEntry(networkId, table, key, bytes);
        }
    });

    private void Delete(string networkId, string table, string endpointId) => Announce(() =>
    {
        if (_db.Find(networkId, table, EndpointKey.Later(endpointId, _restarts)) is { } entry)
        {
            _db.DeleteEntry(networkId, table, entry.Key);
        }
    });

    private void Announce(Action change)
    {
        try
        {
            lock (_announcing)
            {
                change();
            }
        }
        catch (Exception e) when (e is GossipException or ArgumentException or ObjectDisposedException)
        {
            // If the node has failed, the next one is told everything again.
            LogNotAnnounced(e.Message);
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
