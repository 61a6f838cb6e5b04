using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Who claims which address of one subnet, and the entries that follow from that, in whatever order the claims came. Of several peers with one address (an endpoint that is
/// moving) the newest generation counts, and likewise of several with one MAC address; an address is left out where that peer is at this host's own tunnel end, or a local
/// endpoint has it. Pure; the work is that of the addresses that were touched.
/// </summary>
internal sealed class PeerClaims(IPAddress localVtep)
{
    private readonly Dictionary<IPAddress, SortedSet<OverlayPeer>> _byAddress = [];
    private readonly HashSet<IPAddress> _local = [];

    // As of the last Settle: the peers that count, and the same by their MAC addresses.
    private readonly Dictionary<IPAddress, OverlayPeer> _entered = [];
    private readonly Dictionary<MacAddress, SortedSet<OverlayPeer>> _byMac = [];
    private readonly HashSet<IPAddress> _answered = [];
    private HashSet<IPAddress> _touched = [];

    /// <summary>
    /// Local IPv4 addresses have neighbour entries too, so that the tunnel device answers ARP for a host, whose interface has no address.
    /// </summary>
    public bool AnswersForLocal { get; init; }

    /// <summary>How many remote endpoints are entered.</summary>
    public int Count => _byMac.Count;

    /// <summary>The tunnel end of each.</summary>
    public IEnumerable<IPAddress> Hosts => _entered.Values.Select(static peer => peer.Vtep);

    public IPAddress? HostOf(MacAddress mac) => _byMac.GetValueOrDefault(mac)?.Min!.Vtep;

    public void Add(OverlayPeer peer)
    {
        Claim(_byAddress, peer.EndpointIp, peer);
        _touched.Add(peer.EndpointIp);
    }

    public void Remove(OverlayPeer peer)
    {
        Withdraw(_byAddress, peer.EndpointIp, peer);
        _touched.Add(peer.EndpointIp);
    }

    /// <summary>Whether an endpoint of this host has the address.</summary>
    public void SetLocal(IPAddress address, bool isLocal)
    {
        if ((isLocal ? _local.Add(address) : _local.Remove(address)) && (AnswersForLocal || _byAddress.ContainsKey(address)))
        {
            _touched.Add(address);
        }
    }

    /// <summary>Takes in what was said since the last call. Allocates nothing when that is nothing.</summary>
    /// <returns>What turns the entries of before into those of now.</returns>
    public IReadOnlyList<Difference<ForwardingEntry>> Settle()
    {
        if (_touched.Count == 0)
        {
            return [];
        }

        HashSet<IPAddress> addresses = _touched;
        _touched = [];
        HashSet<MacAddress> macs = [.. addresses.Select(_entered.GetValueOrDefault).Concat(addresses.Select(Choose)).OfType<OverlayPeer>().Select(static peer => peer.Mac)];
        Entries<ForwardingEntry> before = EntriesOf(addresses, macs);
        foreach (IPAddress address in addresses)
        {
            bool isAnswered = AnswersForLocal && address.AddressFamily == AddressFamily.InterNetwork && _local.Contains(address);
            _ = isAnswered ? _answered.Add(address) : _answered.Remove(address);
            if (_entered.Remove(address, out OverlayPeer? former))
            {
                Withdraw(_byMac, former.Mac, former);
            }

            if (Choose(address) is { } peer)
            {
                _entered.Add(address, peer);
                Claim(_byMac, peer.Mac, peer);
            }
        }

        return before.DifferencesFrom(EntriesOf(addresses, macs));
    }

    /// <summary>All entries, as of the last <see cref="Settle"/>.</summary>
    public Entries<ForwardingEntry> Wanted() => EntriesOf(_entered.Keys.Concat(_answered), _byMac.Keys);

    /// <summary>What an address resolves to, as of the last <see cref="Settle"/>; null = it is no peer's.</summary>
    public MacAddress? Resolve(IPAddress address) => _entered.GetValueOrDefault(address)?.Mac;

    private static void Claim<TKey>(Dictionary<TKey, SortedSet<OverlayPeer>> claims, TKey key, OverlayPeer peer)
        where TKey : notnull =>
        (claims.TryGetValue(key, out SortedSet<OverlayPeer>? rivals) ? rivals : claims[key] = new(OverlayPeer.Precedence)).Add(peer);

    private static void Withdraw<TKey>(Dictionary<TKey, SortedSet<OverlayPeer>> claims, TKey key, OverlayPeer peer)
        where TKey : notnull
    {
        if (claims.TryGetValue(key, out SortedSet<OverlayPeer>? rivals) && rivals.Remove(peer) && rivals.Count == 0)
        {
            claims.Remove(key);
        }
    }

    private OverlayPeer? Choose(IPAddress address) =>
        !_local.Contains(address) && _byAddress.GetValueOrDefault(address)?.Min is { } newest && !newest.Vtep.Equals(localVtep) ? newest : null;

    private Entries<ForwardingEntry> EntriesOf(IEnumerable<IPAddress> addresses, IEnumerable<MacAddress> macs)
    {
        var entries = new Entries<ForwardingEntry>();
        foreach (IPAddress address in addresses)
        {
            if ((_answered.Contains(address) ? address.ToMac() : Resolve(address)) is { } mac)
            {
                entries.Add(new(ForwardingKind.Neighbour, mac, address));
            }
        }

        foreach (MacAddress mac in macs)
        {
            if (_byMac.TryGetValue(mac, out SortedSet<OverlayPeer>? rivals))
            {
                entries.Add(new(ForwardingKind.Tunnel, mac, rivals.Min!.Vtep));
                entries.Add(new(ForwardingKind.Port, mac));
            }
        }

        return entries;
    }
}
