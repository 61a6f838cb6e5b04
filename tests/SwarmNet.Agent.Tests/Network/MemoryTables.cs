using SwarmNet.Agent.Network;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>The shared tables, with what a test says that other nodes announce.</summary>
internal sealed class MemoryTables : IEndpointTables
{
    private readonly Dictionary<string, (HeardRecords All, HeardRecords Unread)> _networks = [];

    public event Action<string>? Changed;

    /// <summary>Another node announces, or takes back, its endpoints.</summary>
    public void SetPeers(string networkId, params PeerEntry[] peers)
    {
        Set(networkId, static heard => heard.Peers, peers.ToDictionary(p => p.Key));
    }

    /// <summary>Another node says what its endpoints serve.</summary>
    public void SetEndpoints(string networkId, params NetworkEndpoint[] endpoints)
    {
        Set(networkId, static heard => heard.Endpoints, endpoints.ToDictionary(e => e.Id));
    }

    public void Join(string networkId)
    {
    }

    public void Leave(string networkId)
    {
    }

    public void AnnouncePeer(string networkId, string endpointId, PeerEntry peer)
    {
    }

    public void AnnounceEndpoint(string networkId, NetworkEndpoint endpoint)
    {
    }

    public Task<bool> DeliverAsync(string networkId, string endpointId, bool hasStockPeers, CancellationToken patience) => Task.FromResult(false);

    public void Withdraw(string networkId, string endpointId)
    {
    }

    public HeardRecords Read(string networkId, bool whole)
    {
        lock (_networks)
        {
            var (all, unread) = Of(networkId);
            _networks[networkId] = (all, new(IsWhole: false));
            return whole ? all with { Endpoints = new(all.Endpoints), Peers = new(all.Peers) } : unread;
        }
    }

    private (HeardRecords All, HeardRecords Unread) Of(string networkId) =>
        _networks.TryGetValue(networkId, out var network) ? network : _networks[networkId] = (new(IsWhole: true), new(IsWhole: false));

    private void Set<T>(string networkId, Func<HeardRecords, Dictionary<string, T?>> tableOf, Dictionary<string, T> records)
        where T : class
    {
        lock (_networks)
        {
            var (all, unread) = Of(networkId);
            foreach (var key in tableOf(all).Keys.Union(records.Keys).ToList())
            {
                tableOf(all)[key] = tableOf(unread)[key] = records.GetValueOrDefault(key);
            }
        }

        Changed?.Invoke(networkId);
    }
}
