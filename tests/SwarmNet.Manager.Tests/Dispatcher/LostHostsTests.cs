using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>Each test tells at which second the session of a node ends that beats at 0 and is lost by the gossip at 2. Its grace ends at 15.</summary>
[CancelAfter(30_000)]
public sealed class LostHostsTests
{
    private static readonly IPAddress s_host = IPAddress.Loopback;
    private StoreView _view = null!;
    private StoreView _downView = null!;

    [OneTimeSetUp]
    public async Task MakeNodeAsync()
    {
        await using var manager = await TestManager.StartAsync();
        var node = TestManager.Node("node1");
        node.Status = new NodeStatus { Addr = s_host.ToString() };
        await manager.CreateAsync(node);
        _view = manager.Store.View;
        await manager.UpdateAsync(node, stored => stored.Status.State = NodeState.Down);
        _downView = manager.Store.View;
    }

    [TestCase(2, ExpectedResult = 3.5)]
    [TestCase(5, ExpectedResult = 3.5)]
    [TestCase(60, ExpectedResult = 20)]
    public double A_silent_host_gets_patience_by_the_heartbeat_period(int period) => Run(new(), period);

    [Test(ExpectedResult = 6.5)]
    public double A_stock_engine_is_waited_for_until_its_heartbeat_is_overdue() => Run(new(), beatsOnRequest: false);

    [TestCase(2, ExpectedResult = 15)]
    [TestCase(3.25, ExpectedResult = 15)]
    public double A_host_that_answers_once_keeps_its_grace(double at) => Run(new() { HostAnswers = now => now == at });

    [TestCase(true, 3, ExpectedResult = 18)]
    [TestCase(false, 5, ExpectedResult = 20)]
    public double A_heartbeat_outweighs_a_closed_gossip_port(bool beatsOnRequest, int at) => Run(new(), beatsOnRequest: beatsOnRequest, beatAt: at);

    [Test(ExpectedResult = 15)]
    public double A_refutation_ends_the_inquiry() => Run(new() { FoundAt = 3 });

    [TestCase(6, ExpectedResult = 7.5)]
    [TestCase(99, ExpectedResult = 15)]
    public double Time_in_which_the_leader_is_cut_off_does_not_count(int until) => Run(new() { CutUntil = until });

    [Test(ExpectedResult = 10.25)]
    public double Time_in_which_the_leader_stands_still_does_not_count() => Run(new(), stalledUntil: 9);

    [TestCase(1, 0, ExpectedResult = 15)]
    [TestCase(3, 5, ExpectedResult = 3.5)]
    [TestCase(4, 4, ExpectedResult = 15)]
    [TestCase(33, 200, ExpectedResult = 15)]
    public double Many_hosts_lost_at_once_keep_their_grace(int lost, int alive) => Run(new() { LostCount = lost, AliveCount = alive });

    [TestCase(false, 1, 99, ExpectedResult = Evidence.HostSilent)]
    [TestCase(true, 1, 99, ExpectedResult = Evidence.HostAnswers)]
    [TestCase(false, 0, 99, ExpectedResult = Evidence.GossipLost)]
    [TestCase(false, 1, 3, ExpectedResult = Evidence.GossipAlive)]
    public Evidence What_was_known_of_the_host_is_noted(bool answers, int alive, int foundAt)
    {
        var witness = new Witness { HostAnswers = _ => answers, AliveCount = alive, FoundAt = foundAt };
        Run(witness);
        return witness.Noted;
    }

    [TestCase(Reachability.Unreachable, false, ExpectedResult = 3.5)]
    [TestCase(Reachability.Unreachable, true, ExpectedResult = 30)]
    [TestCase(Reachability.Reachable, false, ExpectedResult = 30)]
    [TestCase(null, false, ExpectedResult = 30)]
    public async Task<double> After_an_election_Raft_is_the_witness_for_a_manager_without_a_session(Reachability? inRaft, bool hostAnswers)
    {
        await using var manager = await TestManager.StartAsync();
        var node = TestManager.Node("node1");
        node.Status = new NodeStatus { Addr = s_host.ToString() };
        node.ManagerStatus = inRaft is { } reachability ? new ManagerStatus { RaftId = 1, Reachability = reachability } : null;
        await manager.CreateAsync(node);
        var (sessions, witness, tick) = (new SessionTable(), new Witness { HostAnswers = _ => hostAnswers }, TimeSpan.FromSeconds(0.25));
        sessions.Expect("node1", default, TimeSpan.FromSeconds(30));
        var hosts = new LostHosts(witness, sessions, new());
        for (var now = TimeSpan.Zero; ; now += tick)
        {
            witness.Now = now.TotalSeconds;
            hosts.Look(manager.Store.View, now, tick, TimeSpan.FromSeconds(5));
            if (sessions.TakeExpired(now).Count > 0)
            {
                return witness.Now;
            }
        }
    }

    private double Run(Witness witness, int period = 5, bool beatsOnRequest = true, int beatAt = 0, int stalledUntil = 0)
    {
        var (sessions, tick, every) = (new SessionTable(), TimeSpan.FromSeconds(0.25), TimeSpan.FromSeconds(period));
        var session = sessions.Register("node1", "session", default, 3 * every)!;
        var hosts = new LostHosts(witness, sessions, new());
        for (var now = TimeSpan.Zero; ; now += tick)
        {
            witness.Now = now.TotalSeconds;
            if (witness.Now == 0 || witness.Now == beatAt)
            {
                sessions.Beat(session, now, 3 * every, every, beatsOnRequest);
            }

            if (witness.Now <= 2 || witness.Now >= stalledUntil)
            {
                hosts.Look(_view, now, tick, every);
            }

            if (sessions.TakeExpired(now).Count > 0)
            {
                hosts.Testify(_view, [session]);
                witness.Noted = session.Evidence;
                hosts.GiveUp(_view);
                Assert.That(witness.GivenUp, Is.Null, "before the store has it down");
                hosts.GiveUp(_downView);
                Assert.That(witness.GivenUp, Is.EqualTo(now < TimeSpan.FromSeconds(beatAt) + (3 * every) ? s_host : null));
                return witness.Now;
            }
        }
    }

    private sealed class Witness : IHostWitness
    {
        public double Now { get; set; }

        public IPAddress? GivenUp { get; private set; }

        public Evidence Noted { get; set; }

        public int LostCount { get; init; } = 1;

        public int AliveCount { get; init; } = 1;

        public int FoundAt { get; init; } = int.MaxValue;

        public int CutUntil { get; init; }

        public Func<double, bool> HostAnswers { get; init; } = _ => false;

        public IReadOnlyCollection<IPAddress> Lost() => Now >= 2 && Now < FoundAt ? [s_host, .. Enumerable.Range(1, LostCount - 1).Select(i => new IPAddress(i))] : [];

        public IReadOnlyList<IPAddress> Alive() => [.. Enumerable.Range(100, AliveCount).Select(i => new IPAddress(i)), .. Enumerable.Repeat(s_host, Now >= FoundAt ? 1 : 0)];

        public void GiveUp(IPAddress host) => GivenUp = host;

        public Task<bool> ProbeAsync(IPAddress host) => Task.FromResult(host.Equals(s_host) ? HostAnswers(Now) : Now >= CutUntil);
    }
}
