using SwarmNet.Overlay.WireGuard.Paths;
using SwarmNet.Testing;
using Host = SwarmNet.Overlay.WireGuard.MeshSimulation.Host;

namespace SwarmNet.Overlay.WireGuard;

public sealed class PathSelectorTests
{
    private static int Rounds => Environment.GetEnvironmentVariable("SWARMNET_LONG") == "1" ? 300 : 12;

    [Test]
    public void Every_pair_is_on_its_best_path_within_30_seconds_of_each_fault() => ForSeeds(loss: 0, static net =>
    {
        AssertBestPaths(net, "the start");
        for (int fault = 0; fault < 6; fault++)
        {
            string what = Disturb(net);
            net.Run(30);
            AssertBestPaths(net, what);
        }
    });

    [Test]
    public void With_loss_every_pair_is_connected_within_30_seconds_of_each_fault() => ForSeeds(loss: 0.01, static net =>
    {
        for (int fault = 0; fault < 6; fault++)
        {
            string what = Disturb(net);
            HashSet<(Host From, Host To)> down = [.. Pairs(net)];
            net.Run(20);
            for (int second = 0; second < 10; second++)
            {
                net.Run(1);
                down.RemoveWhere(static pair => pair.From.Peer(pair.To).IsUp);
            }

            Assert.That(down, Is.Empty, what);
        }
    });

    [Test]
    public void Keys_rotate_in_turns_and_wait_for_a_host_whose_process_is_down() => ForSeeds(loss: 0, static net =>
    {
        Host stopped = net.Hosts[^1];
        stopped.Selector = null;
        net.Hosts.ForEach(host => host.Member = host.Member with { NextKey = net.NewKey() });
        net.Hosts.SkipLast(1).ToList().ForEach(static host => host.Apply());
        net.Run(60);
        Assert.That(net.Hosts.Where(static host => host.Key != host.Member.Key), Is.Empty);

        stopped.Start();
        net.Run(10 * net.Hosts.Count);
        Assert.That(net.Hosts.Where(static host => host.Key != host.Member.NextKey), Is.Empty);
        Assert.That(Pairs(net).Where(static pair => pair.From.Peer(pair.To) is not { IsUp: true, HasPendingKey: false }), Is.Empty);
    });

    [Test]
    public void A_rotation_heals_when_its_announcements_are_lost() => ForSeeds(loss: 0.05, static net =>
    {
        net.Hosts.ForEach(host => host.Member = host.Member with { NextKey = net.NewKey() });
        net.Hosts.ForEach(static host => host.Apply());
        net.Run(300);
        Assert.That(net.Hosts.Where(static host => host.Key != host.Member.NextKey), Is.Empty);
        Assert.That(Pairs(net).Where(static pair => pair.From.Peer(pair.To).HasPendingKey), Is.Empty);
    });

    [Test]
    public void Relays_do_not_loop_for_a_dead_relay()
    {
        var net = new MeshSimulation(1, 0);
        Enumerable.Range(1, PeerMeshMember.MaxRelays).ToList().ForEach(slot => net.Add(net.AddSite(Nat.None), slot));
        net.Hosts.ForEach(static host => host.Start());
        foreach (Host host in net.Hosts)
        {
            net.Run(30);
            host.IsDead = true;
            net.Run(60);
            host.IsDead = false;
        }

        net.Run(30);
        AssertBestPaths(net, "the relays' return");
    }

    [Test]
    public void In_a_large_mesh_a_reachable_host_probes_only_the_relays()
    {
        var net = new MeshSimulation(1, 0);
        Enumerable.Range(1, 1000).ToList().ForEach(number => net.Add(net.AddSite(Nat.None), number <= 2 ? number : 0));
        net.Hosts[0].Start();
        net.Hosts[1].Start();
        net.Hosts[2].Start();
        net.Run(10);
        long before = net.Packets;
        net.Run(100);
        Assert.That(net.Packets - before, Is.InRange(20, 50));
        Assert.That(net.Hosts[2].Selector!.Watched.Select(peer => peer.Member.RelaySlot), Is.EqualTo(new[] { 1, 2 }));
    }

    [Test]
    public void Decoders_take_any_bytes()
    {
        var random = new Random(TestSeed.Next());
        byte[] probe = new Probe(TimeSpan.MaxValue, 1, true, null, []).ToBytes();
        for (int length = 0; length < 100; length++)
        {
            byte[] bytes = new byte[length];
            random.NextBytes(bytes);
            probe.AsSpan(0, Math.Min(length, 12)).CopyTo(bytes);
            Assert.That(Probe.Parse(bytes, out _)?.Mapped.Count ?? 0, Is.AtMost(PeerMeshMember.MaxRelays));
            Assert.That(Knock.Parse(bytes), Is.Null);
        }
    }

    private static void ForSeeds(double loss, Action<MeshSimulation> check)
    {
        int first = TestSeed.Next();
        for (int round = 0; round < Rounds; round++)
        {
            var net = new MeshSimulation(unchecked(first + round), loss);
            net.Add(net.AddSite(Nat.None), slot: 1);
            net.Add(net.AddSite(Nat.None), slot: 2);
            for (int sites = net.Random.Next(2, 5); sites > 0; sites--)
            {
                MeshSimulation.Site site = net.AddSite((Nat)net.Random.Next(3));
                for (int hosts = site.Nat == Nat.None ? 1 : net.Random.Next(1, 3); hosts > 0; hosts--)
                {
                    net.Add(site);
                }
            }

            net.Hosts.ForEach(static host => host.Start());
            net.Run(30);
            check(net);
        }
    }

    private static string Disturb(MeshSimulation net)
    {
        Host host = net.Hosts[net.Random.Next(2, net.Hosts.Count)];
        switch (net.Random.Next(4))
        {
            case 0:
                host.Site.Flush();
                return "a NAT has lost its mappings";
            case 1 when host.Member.IsBehindNat:
                host.Site.Flush();
                host.Site.Address = net.NewAddress();
                return "a public address has changed";
            case 2:
                host.Selector = null;
                net.Run(net.Random.Next(60));
                host.Start();
                return "a process has restarted";
            default:
                int dead = net.Random.Next(2);
                (net.Hosts[dead].IsDead, net.Hosts[1 - dead].IsDead) = (true, false);
                return "a relay has died";
        }
    }

    private static IEnumerable<(Host From, Host To)> Pairs(MeshSimulation net) =>
        net.Hosts.SelectMany(from => net.Hosts.Where(to => to != from && !to.IsDead && !from.IsDead).Select(to => (from, to)));

    private static void AssertBestPaths(MeshSimulation net, string after)
    {
        foreach ((Host from, Host to) in Pairs(net))
        {
            PeerState peer = from.Peer(to);
            Nat[] nats = [from.Site.Nat, to.Site.Nat];
            string expected = from.Site == to.Site ? "lan" : nats.Contains(Nat.Symmetric) && !nats.Contains(Nat.None) ? "relayed"
                : "direct";
            string actual = !peer.IsUp ? "down" : peer.IsRelayed ? "relayed" : peer.Endpoint!.Address.Equals(to.Site.Address) ? "direct"
                : "lan";
            Assert.That(
                actual, Is.EqualTo(expected), $"from {from.Member.Number} ({nats[0]}) to {to.Member.Number} ({nats[1]}) after {after}");
        }
    }
}
