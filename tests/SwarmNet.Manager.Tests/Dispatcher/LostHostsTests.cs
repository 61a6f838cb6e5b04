using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Manager.Raft;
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

    [TestCase(true, 0, false, 5, ExpectedResult = false)]
    [TestCase(false, 7, false, 0, ExpectedResult = false)]
    [TestCase(false, 7, false, 7, ExpectedResult = true)]
    [TestCase(false, 0, true, 0, ExpectedResult = false)]
    [TestCase(false, 0, false, 0, ExpectedResult = true)]
    public bool A_voter_that_never_answered_this_leader_is_unreachable_at_once(bool isActive, int match, bool isLearner, int looks) =>
        RoleManager.CountSilence(new(2, (ulong)match, 8, isActive, isLearner, false), looks) >= RoleManager.SilentLooks;

    [TestCase(Reachability.Unreachable, 0, ExpectedResult = 2, Description = "The probes ran while the gossip was finding out.")]
    [TestCase(Reachability.Unreachable, 1, ExpectedResult = 3.5)]
    [TestCase(Reachability.Unreachable, 99, ExpectedResult = 30)]
    [TestCase(Reachability.Reachable, 0, ExpectedResult = 30)]
    [TestCase(null, 0, ExpectedResult = 30)]
    public async Task<double> After_an_election_Raft_is_the_witness_for_a_manager_without_a_session(Reachability? inRaft, int answersUntil)
    {
        await using var manager = await TestManager.StartAsync();
        var node = TestManager.Node("node1");
        node.Status = new NodeStatus { Addr = s_host.ToString() };
        node.ManagerStatus = inRaft is { } reachability ? new ManagerStatus { RaftId = 1, Reachability = reachability } : null;
        await manager.CreateAsync(node);
        var (sessions, tick) = (new SessionTable(), TimeSpan.FromSeconds(0.25));
        var witness = new Witness { HostAnswers = at => at < answersUntil };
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

    [Test]
    public async Task News_of_the_gossip_wakes_an_idle_leader(CancellationToken cancellationToken)
    {
        var (time, changed) = (new ManualTime(), new TaskCompletionSource());
        var witness = new Witness { Changed = changed.Task };
        await using var manager = await TestManager.StartAsync();
        var hosts = new LostHosts(witness, new SessionTable(), new());
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watching = new NodeLiveness(manager.Store, new SessionTable(), hosts, time, NullLogger.Instance)
            .WatchHeartbeatsAsync(term.Token);
        time.Advance(TimeSpan.FromSeconds(0.25));
        await Eventually.UntilAsync(() => time.HasTimerWithin(TimeSpan.FromSeconds(1)), cancellationToken);
        Assert.That(time.HasTimerWithin(TimeSpan.FromSeconds(0.5)), Is.False, "an idle leader ticks once a second");

        // The clock stands still.
        witness.Now = 2;
        changed.SetResult();
        await Eventually.UntilAsync(() => time.HasTimerWithin(TimeSpan.FromSeconds(0.25)), cancellationToken);
        await term.CancelAsync();
        await watching;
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

        public Task? Changed { get; init; }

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
