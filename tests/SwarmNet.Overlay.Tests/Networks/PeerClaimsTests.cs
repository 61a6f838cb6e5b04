using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Testing;

namespace SwarmNet.Overlay.Networks;

public sealed class PeerClaimsTests
{
    private static readonly IPAddress _localVtep = IPAddress.Parse("10.99.0.1");
    private static readonly MacAddress _mac = MacAddress.Parse("02:42:0a:14:01:05");
    private static readonly ForwardingEntry _port = new(ForwardingKind.Port, _mac);
    private static readonly ForwardingEntry _tunnel = new(ForwardingKind.Tunnel, _mac, Vtep(2));
    private static readonly ForwardingEntry _neighbour = new(ForwardingKind.Neighbour, _mac, IPAddress.Parse("10.20.1.5"));

    [Test]
    public void A_new_peer_gets_its_path_before_its_address_is_answered()
        => Assert.That(State().DifferencesFrom(State(Peer(5, 2))), Is.EqualTo(new Difference<ForwardingEntry>[] { new(null, _port), new(null, _tunnel), new(null, _neighbour) }));

    [Test]
    public void A_peer_that_goes_stops_being_answered_before_its_path_goes()
        => Assert.That(State(Peer(5, 2)).DifferencesFrom([]), Is.EqualTo(new Difference<ForwardingEntry>[] { new(_neighbour, null), new(_tunnel, null), new(_port, null) }));

    [Test]
    public void A_peer_that_moved_replaces_its_tunnel_entry_and_nothing_else()
        => Assert.That(State(Peer(5, 2)).DifferencesFrom(State(Peer(5, 3))), Is.EqualTo(new Difference<ForwardingEntry>[] { new(_tunnel, _tunnel with { Address = Vtep(3) }) }));

    [Test]
    public void The_same_peers_change_nothing_and_the_comparison_allocates_nothing()
    {
        Entries<ForwardingEntry> current = State([.. Enumerable.Range(1, 250).Select(i => Peer((byte)i, 2))]);
        Entries<ForwardingEntry> wanted = State([.. Enumerable.Range(1, 250).Reverse().Select(i => Peer((byte)i, 2))]);
        long least = long.MaxValue;
        for (int round = 0; round < 20; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            int changes = 0;
            for (int i = 0; i < 20; i++)
            {
                changes += current.DifferencesFrom(wanted).Count;
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.That(changes, Is.Zero);
        }

        Assert.That(least, Is.Zero);
    }

    [Test]
    public void Peers_of_this_host_and_addresses_of_local_endpoints_are_left_out()
    {
        PeerClaims claims = Claims(Peer(5, 1), Peer(6, 2), Peer(7, 2));
        claims.SetLocal(IPAddress.Parse("10.20.1.6"), isLocal: true);
        claims.Settle();
        Assert.That(Neighbours(claims.Wanted()).Keys, Is.EqualTo(new[] { IPAddress.Parse("10.20.1.7") }));
    }

    [Test]
    public void Of_peers_with_one_address_the_newest_generation_counts_in_any_order()
    {
        OverlayPeer[] peers = [Peer(5, 2, 7), Peer(5, 3, 9), Peer(5, 4, 8), Peer(5, 5, 9)];
        for (int i = 0; i < 30; i++)
        {
            TestContext.CurrentContext.Random.Shuffle(peers);
            Assert.That(Tunnels(State(peers)).Values, Is.EqualTo(new[] { Vtep(3) }));
        }
    }

    [Test]
    public void An_endpoint_that_came_home_hides_its_older_announcement_elsewhere()
        => Assert.That(Neighbours(State(Peer(5, 2, 3), Peer(5, 1, 4))), Is.Empty, "the newest is this host's own");

    [Test]
    public void An_IPv6_peer_shares_the_path_of_its_IPv4_address()
    {
        var v6 = new OverlayPeer(IPAddress.Parse("fd00:1::5"), _mac, Vtep(2));
        Assert.That(State(Peer(5, 2)).DifferencesFrom(State(Peer(5, 2), v6)), Is.EqualTo(new Difference<ForwardingEntry>[] { new(null, _neighbour with { Address = v6.EndpointIp }) }));
    }

    /// <summary>Few addresses, MAC addresses and hosts, so that claims collide in every way.</summary>
    [Test]
    public void The_changes_of_any_history_add_up_to_what_its_end_alone_would_give()
    {
        var random = new Random(TestSeed.Next());
        var claims = new PeerClaims(_localVtep);
        var kernel = new Entries<ForwardingEntry>();
        List<OverlayPeer> peers = [];
        HashSet<IPAddress> local = [];
        for (int step = 0; step < 3000; step++)
        {
            OverlayPeer peer = Peer((byte)random.Next(1, 7), (byte)random.Next(1, 4), (ulong)random.Next(3)) with { Mac = new MacAddress(2, 0, 0, 0, 0, (byte)random.Next(4)) };
            if (random.Next(8) == 0)
            {
                claims.SetLocal(peer.EndpointIp, !local.Remove(peer.EndpointIp) && random.Next(3) == 0 && local.Add(peer.EndpointIp));
            }
            else if (random.Next(16) < peers.Count)
            {
                peer = peers[random.Next(peers.Count)];
                peers.Remove(peer);
                claims.Remove(peer);
            }
            else if (!peers.Contains(peer))
            {
                peers.Add(peer);
                claims.Add(peer);
            }

            if (random.Next(3) == 0)
            {
                foreach (Difference<ForwardingEntry> change in claims.Settle())
                {
                    Assert.That(kernel.TryGetValue(change.Entry, out ForwardingEntry had) ? had : (ForwardingEntry?)null, Is.EqualTo(change.Observed));
                    kernel.Apply([change]);
                    Assert.That(
                        Neighbours(kernel).Values.All(mac => kernel.Contains(new(ForwardingKind.Tunnel, mac)) && kernel.Contains(new(ForwardingKind.Port, mac))), Is.True, "what is answered has its path");
                }

                List<OverlayPeer> counting = [.. Newest(peers, static p => p.EndpointIp).Where(p => !p.Vtep.Equals(_localVtep) && !local.Contains(p.EndpointIp))];
                Assert.That(Neighbours(kernel), Is.EquivalentTo(counting.ToDictionary(static p => p.EndpointIp, static p => p.Mac)));
                Assert.That(Tunnels(kernel), Is.EquivalentTo(Newest(counting, static p => p.Mac).ToDictionary(static p => p.Mac, static p => p.Vtep)));
                Assert.That(kernel.Where(static entry => entry.Kind == ForwardingKind.Port).Select(static entry => entry.Mac), Is.EquivalentTo(Tunnels(kernel).Keys));
                Assert.That(kernel.DifferencesFrom(claims.Wanted()), Is.Empty);
            }
        }

        static IEnumerable<OverlayPeer> Newest<TKey>(List<OverlayPeer> all, Func<OverlayPeer, TKey> key) =>
            all.OrderByDescending(static p => p.Generation).ThenBy(static p => $"{p.Vtep} {p.Mac}", StringComparer.Ordinal).DistinctBy(key);
    }

    /// <summary>
    /// Endpoints move between hosts; each announcement has the generation of its move. A host hears announcements and withdrawals late, twice and in any order.
    /// Whatever it heard, an endpoint's newest announcement heard so far is in force; when it has heard all, the truth is.
    /// </summary>
    [Test]
    public void Late_and_repeated_events_never_bring_an_older_place_back()
    {
        var random = new Random(TestSeed.Next());
        for (int run = 0; run < 50; run++)
        {
            var events = new List<(OverlayPeer Peer, bool IsWithdrawn)>();
            var truth = new Dictionary<IPAddress, OverlayPeer>();
            for (ulong generation = 1; generation <= 40; generation++)
            {
                OverlayPeer peer = Peer((byte)random.Next(1, 6), (byte)random.Next(2, 6), generation);
                if (truth.Remove(peer.EndpointIp, out OverlayPeer? old))
                {
                    events.Add((old, true));
                }

                truth[peer.EndpointIp] = peer;
                events.Add((peer, false));
            }

            (OverlayPeer Peer, bool IsWithdrawn)[] heard = [.. events, .. random.GetItems(events.ToArray(), 40)];
            random.Shuffle(heard);
            var announced = new HashSet<OverlayPeer>();
            var withdrawn = new HashSet<OverlayPeer>();
            var newest = new Dictionary<IPAddress, ulong>();
            foreach ((OverlayPeer peer, bool isWithdrawn) in heard)
            {
                // What a table with tombstones does: a withdrawal is final for its announcement.
                (isWithdrawn ? withdrawn : announced).Add(peer);
                OverlayPeer[] known = [.. announced.Except(withdrawn)];
                random.Shuffle(known);
                Entries<ForwardingEntry> state = State(known);
                foreach (IGrouping<IPAddress, OverlayPeer> endpoint in known.GroupBy(p => p.EndpointIp))
                {
                    OverlayPeer expected = endpoint.MaxBy(p => p.Generation)!;
                    Assert.That(Tunnels(state)[expected.Mac], Is.EqualTo(expected.Vtep));
                }
            }

            Assert.That(Tunnels(State([.. announced.Except(withdrawn)])), Is.EquivalentTo(truth.Values.ToDictionary(p => p.Mac, p => p.Vtep)));
        }
    }

    private static Dictionary<IPAddress, MacAddress> Neighbours(Entries<ForwardingEntry> entries) =>
        entries.Where(static entry => entry.Kind == ForwardingKind.Neighbour).ToDictionary(static entry => entry.Address!, static entry => entry.Mac);

    private static Dictionary<MacAddress, IPAddress> Tunnels(Entries<ForwardingEntry> entries) =>
        entries.Where(static entry => entry.Kind == ForwardingKind.Tunnel).ToDictionary(static entry => entry.Mac, static entry => entry.Address!);

    private static Entries<ForwardingEntry> State(params OverlayPeer[] peers) => Claims(peers).Wanted();

    private static PeerClaims Claims(params OverlayPeer[] peers)
    {
        var claims = new PeerClaims(_localVtep);
        Array.ForEach(peers, claims.Add);
        claims.Settle();
        return claims;
    }

    private static IPAddress Vtep(byte number) => new(new byte[] { 10, 99, 0, number });

    private static OverlayPeer Peer(byte host, byte vtep, ulong generation = 0)
        => new(new IPAddress(new byte[] { 10, 20, 1, host }), Vtep(vtep)) { Generation = generation };
}
