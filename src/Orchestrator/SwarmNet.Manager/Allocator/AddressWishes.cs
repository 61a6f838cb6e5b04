using System.Net;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Identities;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>
/// The addresses that services have fixed or would like back. Others never get the former, and the latter only when nothing else is left.
/// </summary>
internal sealed class AddressWishes
{
    private readonly Dictionary<(string NetworkId, IPAddress Address), int> _fixed = [];
    private readonly Dictionary<(string NetworkName, IPAddress Address), int> _remembered = [];
    private readonly Dictionary<(string NetworkName, IPNetwork Subnet), int> _subnets = [];

    // What is counted, by ID. After a reset, an event may repeat what the store has shown already.
    private readonly Dictionary<string, List<(string, IPAddress)>> _ofServices = [];
    private readonly Dictionary<string, ServiceIdentity> _records = [];

    /// <summary>The subnets that networks had, also those that have been removed.</summary>
    public IEnumerable<(string NetworkName, IPNetwork Subnet)> Subnets =>
        _subnets.OrderByDescending(entry => entry.Value).Select(entry => entry.Key);

    public bool IsFixed(Network network, IPAddress address) => _fixed.ContainsKey((network.Id, address));

    public bool IsWished(Network network, IPAddress address) =>
        IsFixed(network, address) || _remembered.ContainsKey((network.Spec.Annotations.Name, address));

    /// <summary>Of remembered addresses, those of one network that nobody has fixed since.</summary>
    public IEnumerable<IPAddress> On(Network network, IEnumerable<KeptAddress> kept) => kept
        .Where(one => one.Network == network.Spec.Annotations.Name).Select(one => IdentityRules.AddressOf(one.Address))
        .Where(address => !IsFixed(network, address));

    /// <summary>Takes note of a service, which is null once it is removed.</summary>
    public void ObserveService(string id, Service? service)
    {
        if (_ofServices.Remove(id, out var before))
        {
            before.ForEach(key => Count(_fixed, key, -1));
        }

        if (IdentityRules.FixedAddressesOf(service) is { Count: > 0 } addresses)
        {
            var networks = NetworkRules.Attachments(service!.Spec);
            _ofServices[id] = [.. networks.SelectMany(_ => addresses, (network, address) => (network.Target, address))];
            _ofServices[id].ForEach(key => Count(_fixed, key, 1));
        }
    }

    /// <summary>Takes note of a record, which is null once it is removed.</summary>
    public void ObserveRecord(string id, ServiceIdentity? record)
    {
        if (_records.Remove(id, out var before))
        {
            Count(before, -1);
        }

        if (record is not null)
        {
            _records[id] = record;
            Count(record, 1);
        }
    }

    private static void Count<TKey>(Dictionary<TKey, int> counts, TKey key, int step)
        where TKey : notnull
    {
        counts[key] = counts.GetValueOrDefault(key) + step;
        if (counts[key] == 0)
        {
            counts.Remove(key);
        }
    }

    private void Count(ServiceIdentity record, int step)
    {
        foreach (var kept in record.Replicas.SelectMany(replica => replica.Addresses).Concat(record.Vips))
        {
            Count(_remembered, (kept.Network, IdentityRules.AddressOf(kept.Address)), step);
            Count(_subnets, (kept.Network, IPNetwork.Parse(kept.Address)), step);
        }
    }
}
