using System.Net;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The VIPs of a network that have lost their last endpoint a short while ago. They stay in the balancers without backends, so that a
/// connection between a task and its successor is refused at once. Without a service it would wait for an address that nobody has. No IO.
/// </summary>
internal sealed class LapsedServices
{
    /// <summary>The first whole pass after this time removes one.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    /// <summary>Other nodes choose the VIPs: beyond these, one goes with its last endpoint.</summary>
    public const int Capacity = 4096;

    private readonly HashSet<IPAddress> _served = [];
    private readonly Dictionary<IPAddress, DateTimeOffset> _until = [];

    public IReadOnlyCollection<IPAddress> Vips => _until.Keys;

    public bool Contains(IPAddress vip) => _until.ContainsKey(vip);

    /// <summary>Takes up a change. A VIP whose address has become an endpoint's is removed, and added to the change.</summary>
    public void Follow(RecordsChange change, NetworkRecords records, DateTimeOffset now)
    {
        foreach (var vip in change.IsWhole ? _until.Keys.Where(vip => _until[vip] <= now).ToList() : [])
        {
            _until.Remove(vip);
        }

        foreach (var vip in change.IsWhole ? [.. _served, .. change.VirtualAddresses] : change.VirtualAddresses)
        {
            if (records.Names.VirtualServices.ContainsKey(vip))
            {
                _served.Add(vip);
                _until.Remove(vip);
            }
            else if (_served.Remove(vip) && _until.Count < Capacity && !records.HasEndpointAt(vip))
            {
                _until[vip] = now + Lifetime;
            }
        }

        var taken = change.Come.SelectMany(endpoint => new[] { endpoint.Address, endpoint.Address6 })
            .Concat(change.AddedPeers.Select(peer => peer.EndpointIp)).OfType<IPAddress>();
        change.VirtualAddresses.UnionWith(_until.Count == 0 ? [] : taken.Where(_until.Remove));
    }
}
