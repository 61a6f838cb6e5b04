using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

[CancelAfter(60_000)]
public sealed class OverloadTests
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(15);

    [TestCase(0.0, false, false)]
    [TestCase(0.2, false, false)]
    [TestCase(0.5, true, true)]
    [TestCase(3.0, true, true)]
    public void A_leader_whose_checks_are_late_slows_down_until_they_are_not(double seconds, bool pauses, bool isOverloaded)
    {
        var (load, late) = (new LeaderLoad(), TimeSpan.FromSeconds(seconds));
        for (var i = 0; i < 100; i++)
        {
            load.Report(s_tick + late, late);
        }

        Assert.That((load.Pause > TimeSpan.Zero, load.IsOverloaded), Is.EqualTo((pauses, isOverloaded)));
        for (var i = 0; i < 80; i++)
        {
            load.Report(s_tick, TimeSpan.Zero);
        }

        Assert.That((load.Pause, load.IsOverloaded), Is.EqualTo((TimeSpan.Zero, false)));
    }

    [Test]
    public async Task No_node_is_down_while_connections_are_refused_and_a_dead_one_is_afterwards(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(new() { Description = new() }, cancellationToken: cancellationToken);
        await session.ReadAsync(cancellationToken);
        for (var passed = TimeSpan.Zero; passed < 4 * s_grace; passed += s_tick)
        {
            await Eventually.UntilAsync(() => time.HasTimerWithin(s_tick), cancellationToken);
            manager.Store.Load.Refused();
            time.Advance(s_tick);
        }

        Assert.That(manager.State("node1"), Is.EqualTo(NodeState.Ready));
        await time.AdvanceUntilAsync(() => manager.State("node1") == NodeState.Down, TimeSpan.FromHours(1), cancellationToken);
    }

    [Test]
    public async Task A_strained_leader_asks_for_patience_and_waits_as_much_longer_itself(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(new() { Description = new() }, cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        Assert.That(await BeatAsync(), Is.Null);

        manager.Store.Load.Refused();
        await PassAsync(TimeSpan.FromSeconds(2));
        Assert.That(await BeatAsync(), Is.EqualTo(NodeLiveness.Patience));

        // The next beat is due after 5 s, and is given up 20 s later.
        await PassAsync(TimeSpan.FromSeconds(26));
        Assert.That(await BeatAsync(), Is.Null, "the session lives, and the strain is over");

        async Task<TimeSpan?> BeatAsync() => (await new DispatcherClient(node)
            .HeartbeatAsync(new() { SessionId = id }, cancellationToken: cancellationToken)).Patience?.ToTimeSpan();

        async Task PassAsync(TimeSpan span)
        {
            for (var passed = TimeSpan.Zero; passed < span; passed += s_tick)
            {
                await Eventually.UntilAsync(() => time.HasTimerWithin(s_tick), cancellationToken);
                time.Advance(s_tick);
            }
        }
    }

    [Test]
    public void After_an_election_nobody_expires_while_nodes_keep_returning()
    {
        var table = new SessionTable();
        foreach (var i in Enumerable.Range(0, 101))
        {
            table.Expect($"n{i}", TimeSpan.Zero, 2 * s_grace);
        }

        foreach (var i in Enumerable.Range(0, 100))
        {
            table.Register($"n{i}", "s", TimeSpan.FromSeconds(i), TimeSpan.FromHours(1));
            Assert.That(table.TakeExpired(TimeSpan.FromSeconds(i + 1)), Is.Empty);
        }

        Assert.That(table.TakeExpired(TimeSpan.FromSeconds(112)).Single().NodeId, Is.EqualTo("n100"));
    }

    [Test]
    public void Many_nodes_that_reconnect_are_a_storm_but_new_nodes_and_one_restless_node_are_not()
    {
        var table = new SessionTable();
        var sessions = Enumerable.Range(0, 100).Select(i => table.Register($"n{i}", "s", TimeSpan.Zero, s_grace)!).ToList();
        sessions.ForEach(_ => table.Resume(sessions[0], TimeSpan.Zero, s_grace));
        Assert.That(table.IsStorm(TimeSpan.Zero), Is.False);

        var now = TimeSpan.FromSeconds(10);
        sessions[..10].ForEach(session => table.Register(session.NodeId, "again", now, s_grace));
        Assert.That(table.IsStorm(now));
        table.AwaitReconnections(now, s_grace);
        Assert.That(table.TakeExpired(TimeSpan.FromSeconds(32)), Is.Empty);
        Assert.That(table.IsStorm(TimeSpan.FromSeconds(32)), Is.False);
        Assert.That(table.TakeExpired(TimeSpan.FromSeconds(33)), Has.Count.EqualTo(100));
    }

    [Test]
    public async Task Handshakes_that_would_come_too_late_are_not_begun_and_silent_clients_block_nobody()
    {
        var time = new ManualTime();
        await using var store = new ClusterStore(time);
        var (queue, silent) = (new HandshakeQueue(store, time), new TaskCompletionSource());
        using var allArrived = new ManualResetEventSlim();
        var attempts = Enumerable.Range(0, 1000).Select(_ => queue.BeginAsync(() =>
        {
            allArrived.Wait();
            time.Advance(TimeSpan.FromMilliseconds(70));
            return silent.Task;
        })).ToList();
        allArrived.Set();

        Assert.That((await Task.WhenAll(attempts)).Count(begun => begun is not null), Is.EqualTo(43), "as many as take 3 s");
        Assert.That(await queue.BeginAsync(() => silent.Task), Is.SameAs(silent.Task));
        store.Load.Report(s_tick, TimeSpan.Zero);
        Assert.That(store.Load.IsOverloaded);
    }

    [Test]
    public async Task A_flood_of_reports_is_cut_to_the_burst_and_the_last_one(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        var limiter = new ReportLimiter(time);
        var reports = Enumerable.Range(0, 100).Select(_ => limiter.WaitAsync("loud", cancellationToken)).ToList();
        Assert.That(reports.Count(report => report.IsCompleted), Is.EqualTo(ReportLimiter.Burst));
        Assert.That(limiter.WaitAsync("other", cancellationToken).IsCompletedSuccessfully);

        await time.WhileAsync(reports[^1], ReportLimiter.Interval, cancellationToken);
        foreach (var replaced in reports[ReportLimiter.Burst..^1])
        {
            Assert.That((await Assert.ThrowsAsync<RpcException>(() => replaced))!.StatusCode, Is.EqualTo(StatusCode.Unavailable));
        }
    }

    [Test]
    public async Task Problems_over_the_limit_are_stored_when_their_turn_comes(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(new() { Description = new() }, cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        for (var i = 0; i < ReportLimiter.Burst; i++)
        {
            await ReportAsync($"problem {i}");
        }

        var (start, last) = (time.GetUtcNow(), ReportAsync("the last"));
        await time.WhileAsync(last, s_tick, cancellationToken);
        var stored = manager.Store.View.Nodes.Get("node1")!;
        Assert.That(stored.Description.Problems.Single().Subject, Is.EqualTo("the last"));
        Assert.That(stored.Meta.UpdatedAt.ToDateTimeOffset() - start, Is.AtLeast(ReportLimiter.Interval));

        Task<HeartbeatResponse> ReportAsync(string subject) => new DispatcherClient(node).HeartbeatAsync(
            new() { SessionId = id, Problems = new() { Problems = { new NodeProblem { Subject = subject } } } },
            cancellationToken: cancellationToken).ResponseAsync;
    }

    [Test]
    public async Task A_join_that_is_repeated_makes_one_node_and_never_gives_the_id_of_one_in_use(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var channel = manager.Channel(null);
        var request = new IssueNodeCertificateRequest
        {
            Csr = Google.Protobuf.ByteString.CopyFrom(Ca.CertificateSigningRequest.Create().Pem.Span),
            Token = manager.WorkerToken.ToString(),
        };
        var id = (await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => JoinAsync()))).Append(await JoinAsync()).Distinct().Single();
        Assert.That(manager.Store.View.Nodes.Count, Is.EqualTo(2));

        await manager.UpdateAsync(manager.Store.View.Nodes.Get(id)!, node => node.Description = new());
        Assert.That(await JoinAsync(), Is.Not.EqualTo(id));
        request.Token = "wrong";
        Assert.That((await Assert.ThrowsAsync<RpcException>(() => JoinAsync()))!.StatusCode, Is.EqualTo(StatusCode.InvalidArgument));

        async Task<string> JoinAsync() =>
            (await new NodeCAClient(channel).IssueNodeCertificateAsync(request, cancellationToken: cancellationToken)).NodeId;
    }
}
