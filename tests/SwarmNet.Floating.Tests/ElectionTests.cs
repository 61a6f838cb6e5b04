using System.Net;
using SwarmNet.Floating.Core;

namespace SwarmNet.Floating.Tests;

public sealed class ElectionTests
{
    private static IEnumerable<int> Seeds(int count) => Enumerable.Range(TestSeed.Next(), TestSeed.Count(count));

    [Test]
    public void A_frozen_holder_loses_the_address_before_another_takes_it_and_does_not_get_it_back([Values] bool probes)
    {
        foreach (var seed in Seeds(50))
        {
            var (lan, holder) = Settled(seed, 3, probes);
            holder.IsFrozen = true;
            lan.Run(3.6, () => Assert.That(lan.Holders, Has.Count.AtMost(1), $"seed {seed}"));
            var next = lan.Holders.Single();
            Assert.That((next != holder, lan.Routers[0]), Is.EqualTo((true, next)), $"seed {seed}");

            holder.IsFrozen = false;
            lan.Run(5, () => Assert.That(lan.Holders.Single(), Is.SameAs(next), $"seed {seed}"));
        }
    }

    [Test]
    public void A_dead_holder_is_replaced_without_waiting_for_a_late_kernel()
    {
        foreach (var seed in Seeds(50))
        {
            var (lan, holder) = Settled(seed, 3);
            Kill(holder);
            lan.Run(2.6);
            Assert.That(lan.Holders, Has.Count.EqualTo(1), $"seed {seed}");
        }
    }

    [Test]
    public void A_host_that_claims_in_a_partition_and_dies_does_not_keep_the_traffic([Values(2, 3, 5)] int hosts, [Values] bool wasHolder)
    {
        foreach (var seed in Seeds(5))
        {
            var (lan, holder) = Settled(seed, hosts, probes: false);
            var alone = wasHolder ? holder : lan.Hosts.First(host => host != holder);
            alone.Side = 1;
            lan.Run(4 + lan.Random.Next(30));

            // A claim may take 30 s.
            lan.Provider = alone;
            Kill(alone);
            lan.Run(21);
            Assert.That(lan.Provider, Is.SameAs(lan.Holders.Single()), $"seed {seed}");
        }
    }

    [Test]
    public void Only_the_larger_side_repeats_its_claim_and_only_until_all_are_back([Values] bool cutsHolderOff)
    {
        var (lan, holder) = Settled(1, 3, probes: false);
        var alone = cutsHolderOff ? holder : lan.Hosts.First(host => host != holder);
        alone.Side = 1;
        lan.Run(10);
        lan.Run(100, () => Assert.That(lan.Provider, Is.Not.SameAs(alone)));

        alone.Side = 0;
        lan.Run(2);
        var claims = lan.Hosts.Sum(host => host.Claims);
        lan.Run(310);
        Assert.That(lan.Hosts.Sum(host => host.Claims), Is.EqualTo(claims).And.LessThan(10));
    }

    [Test]
    public void A_holder_claims_again_after_its_restart()
    {
        var (lan, holder) = Settled(1, 1, probes: false);
        lan.Suspend(holder, TimeSpan.FromSeconds(12));
        lan.Provider = null;
        lan.Start(holder);
        lan.Run(1);
        Assert.That(lan.Provider, Is.SameAs(holder));
    }

    [Test]
    public void Hosts_of_one_name_notice_that_and_elect_one_holder([Values(2, 3)] int namesakes, [Values] bool probes)
    {
        foreach (var seed in Seeds(30))
        {
            var lan = new SimLan(seed, 3, probes, namesakes);
            lan.Run(8, () => Assert.That(lan.Holders, Has.Count.AtMost(1), $"seed {seed}"));
            Assert.That(lan.Hosts.Count(host => host.Election!.Namesake is not null), Is.EqualTo(namesakes), $"seed {seed}");
            Kill(lan.Holders.Single());
            lan.Run(4, () => Assert.That(lan.Holders, Has.Count.AtMost(1), $"seed {seed}"));
            Assert.That(lan.Holders, Has.Count.EqualTo(1), $"seed {seed}");
        }
    }

    [Test]
    public void The_previous_key_counts_only_during_the_overlap([Values(59, 60)] int seconds)
    {
        var (old, changed) = (new KeyRing("old"u8.ToArray()), new KeyRing("old"u8.ToArray()));
        var fresh = new KeyRing("new"u8.ToArray());
        var now = TimeSpan.FromSeconds(seconds);
        changed.Change("new"u8.ToArray(), TimeSpan.FromSeconds(60));
        Assert.That(new[] { Hears(old, changed), Hears(changed, old) }, Is.All.EqualTo(seconds < 60));
        Assert.That(new[] { Hears(fresh, changed), Hears(changed, fresh) }, Is.All.True);

        bool Hears(KeyRing receiver, KeyRing sender) => sender.Sign(new(1, 2, 3, Fitness.Willing), IPAddress.Loopback, now)
            .Any(packet => receiver.Verify(packet, now) is not null);
    }

    [Test]
    public void A_handover_leaves_no_gap([Values(Fitness.Leaving, Fitness.LastResort, Fitness.Reluctant)] Fitness fitness)
    {
        foreach (var seed in Seeds(50))
        {
            var (lan, holder) = Settled(seed, 3);
            holder.Fitness = fitness;
            lan.Run(0.7, () => Assert.That(lan.Holders, Does.Contain(lan.Routers[0]), $"seed {seed}"));
            var next = lan.Holders.Single();
            holder.Fitness = Fitness.Willing;
            lan.Run(5);
            Assert.That((lan.Holders.Single(), next != holder, next.Claims), Is.EqualTo((next, true, 1)), $"seed {seed}");
        }
    }

    [TestCase(Fitness.LastResort, 1)]
    [TestCase(Fitness.Leaving, 0)]
    public void The_only_host_keeps_the_address_unless_it_leaves(Fitness fitness, int holders)
    {
        var (lan, holder) = Settled(1, 1);
        holder.Fitness = fitness;
        lan.Run(1);
        Assert.That(lan.Holders, Has.Count.EqualTo(holders));
    }

    [Test]
    public void A_restart_keeps_the_address_for_the_stated_time([Values] bool probes)
    {
        var (lan, holder) = Settled(1, 3, probes);
        lan.Suspend(holder, TimeSpan.FromSeconds(12));
        lan.Run(11, () => Assert.That(lan.Holders.Single(), Is.SameAs(holder)));
        lan.Start(holder);
        lan.Run(20, () => Assert.That(lan.Holders.Single(), Is.SameAs(holder)));

        lan.Suspend(holder, TimeSpan.FromSeconds(12));
        lan.Run(probes ? 12.7 : 13.3, () => Assert.That(lan.Holders, Has.Count.AtMost(1)));
        Assert.That(lan.Holders.Single(), Is.Not.SameAs(holder));
    }

    [Test]
    public void After_a_partition_the_larger_side_keeps_its_holder_and_both_routers_know_it([Values] bool cutsHolderOff)
    {
        foreach (var seed in Seeds(50))
        {
            var (lan, holder) = Settled(seed, 3);
            var alone = cutsHolderOff ? holder : lan.Hosts.First(host => host != holder);
            alone.Side = 1;
            lan.Run(10);
            var kept = lan.Holders.Single(host => host != alone);
            Assert.That(lan.Holders, Does.Contain(alone));

            (alone.Side, lan.Routers[0]) = (0, alone);
            lan.Run(1);
            Assert.That((lan.Holders.Single(), lan.Routers[0]), Is.EqualTo((kept, kept)), $"seed {seed}");
        }
    }

    [Test]
    public void An_address_that_another_machine_has_is_not_taken()
    {
        var lan = new SimLan(1, 3) { HasStranger = true };
        lan.Run(15, () => Assert.That(lan.Holders, Is.Empty));
        Assert.That(lan.Hosts.Select(host => host.Election!.IsInUse), Is.All.True);

        lan.HasStranger = false;
        lan.Run(5);
        Assert.That(lan.Holders, Has.Count.EqualTo(1));
        Assert.That(lan.Hosts.Select(host => host.Election!.IsInUse), Is.All.False);
    }

    [Test]
    public void Hosts_that_cannot_hear_the_holder_find_it_by_their_probes()
    {
        var (lan, holder) = Settled(1, 3);
        lan.IsDeaf = true;
        lan.Run(30, () => Assert.That(lan.Holders.Single(), Is.SameAs(holder)));
        Assert.That(lan.Hosts.Count(host => host.Election!.IsInUse), Is.EqualTo(2));
    }

    [Test]
    public void Whatever_happens_each_side_soon_has_exactly_one_holder([Values] bool probes)
    {
        foreach (var seed in Seeds(150))
        {
            var lan = new SimLan(seed, 2 + (seed % 4), probes) { Loss = seed % 3 == 0 ? 0.03 : 0 };
            var twoSince = new TimeSpan?[2];
            for (var step = 0; step < 12; step++)
            {
                Disturb(lan, lan.Hosts[lan.Random.Next(lan.Hosts.Count)]);
                lan.Run(lan.Random.NextDouble() * 4, Check);
            }

            lan.Run(7, Check);
            foreach (var side in lan.Hosts.Where(CanHold).Select(host => host.Side).Distinct())
            {
                Assert.That(lan.Holders.Count(host => host.Side == side), Is.EqualTo(1), $"seed {seed}");
            }

            // Two holders that are awake settle it at once. One that is not loses the address with its lease.
            void Check()
            {
                for (var side = 0; side < 2; side++)
                {
                    var awake = lan.Holders.Count(host => host.Side == side && host is { IsFrozen: false, Election: not null });
                    twoSince[side] = awake > 1 ? twoSince[side] ?? lan.Now : null;
                    if (lan.Now - twoSince[side] > TimeSpan.FromSeconds(2))
                    {
                        Assert.Fail($"seed {seed}: two holders since {twoSince[side]}");
                    }
                }
            }
        }

        static bool CanHold(SimHost host) => host is { Election: not null, IsFrozen: false, Fitness: > Fitness.Leaving };
    }

    [Test]
    public void A_heartbeat_is_read_only_whole_and_with_its_key()
    {
        var sent = new Heartbeat(1, 2, 3, Fitness.Reluctant)
        {
            Holds = true,
            HearsHolder = true,
            Support = 4,
            LeaseSeconds = 12,
            Neighbour = IPAddress.Parse("fd00::1"),
        };
        var packet = sent.Write(IPAddress.Parse("192.0.2.10"), "key"u8);
        Assert.That(Heartbeat.TryRead(packet, "key"u8, out var address, out var read), Is.True);
        Assert.That((address.ToString(), read), Is.EqualTo(("192.0.2.10", sent)));
        Assert.That(Heartbeat.TryRead(packet, "other"u8, out _, out _), Is.False);
        for (var i = 0; i < packet.Length; i++)
        {
            byte[] changed = [.. packet[..i], (byte)(packet[i] ^ 1), .. packet[(i + 1)..]];
            Assert.That(Heartbeat.TryRead(changed, "key"u8, out _, out _), Is.False);
            Assert.That(Heartbeat.TryRead(packet.AsSpan(0, i), "key"u8, out _, out _), Is.False);
        }
    }

    [Test]
    public void Only_so_many_hosts_are_remembered()
    {
        var election = new Election(0, 0, holds: false, probes: true, TimeSpan.Zero);
        var heard = Enumerable.Range(1, 100).Count(host => election.Hear(new((ulong)host, 1, 0, Fitness.Willing), TimeSpan.Zero));
        Assert.That(heard, Is.EqualTo(FloatingHost.MaxPeers));
    }

    private static (SimLan Lan, SimHost Holder) Settled(int seed, int hosts, bool probes = true)
    {
        var lan = new SimLan(seed, hosts, probes);
        lan.Run(6 + lan.Random.NextDouble(), () => Assert.That(lan.Holders, Has.Count.AtMost(1)));
        return (lan, lan.Holders.Single());
    }

    private static void Kill(SimHost host) => (host.Election, host.LeaseUntil) = (null, default);

    private static void Disturb(SimLan lan, SimHost host)
    {
        switch (lan.Random.Next(7))
        {
            case 0 or 1 when host.Election is null:
                lan.Start(host);
                break;
            case 0:
                host.IsFrozen = !host.IsFrozen;
                break;
            case 1 when !host.IsFrozen:
                lan.Suspend(host, TimeSpan.FromSeconds(3));
                break;
            case 2:
                (host.Election, host.LeaseUntil) = (null, lan.Random.Next(2) == 0 ? host.LeaseUntil : default);
                break;
            case 3 or 4:
                host.Side = 1 - host.Side;
                break;
            default:
                host.Fitness = (Fitness)Math.Min(lan.Random.Next(8), (int)Fitness.Willing);
                break;
        }
    }
}
