using Grpc.Core;
using Grpc.Net.Client;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

[CancelAfter(30_000)]
public sealed class DispatcherTests
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(250);

    [Test]
    public async Task A_session_begins_with_all_that_a_stock_engine_needs(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var message = (await session.ReadAsync(cancellationToken))!;
        Assert.That(message.SessionId, Does.Match("^[0-9a-z]{25}$"));
        Assert.That(message.Node.Id, Is.EqualTo("node1"));
        Assert.That(message.Node.Spec.Membership, Is.EqualTo(NodeMembership.Accepted));
        Assert.That(message.Managers.Single(), Is.EqualTo(new WeightedPeer { Peer = new Peer { NodeId = TestManager.ManagerId, Addr = manager.Address }, Weight = 10 }));
        Assert.That(message.NetworkBootstrapKeys, Has.Count.EqualTo(6));
        Assert.That(message.RootCa.Span.SequenceEqual(manager.Ca.CertificatePem.Span), "the token's exact bytes");

        // The first message comes only after the node was written.
        var stored = manager.Store.View.Nodes.Get("node1")!;
        Assert.That(stored.Status, Is.EqualTo(new NodeStatus { State = NodeState.Ready, Addr = "127.0.0.1" }));
        Assert.That(stored.Description.Hostname, Is.EqualTo("host1"));
    }

    [Test]
    public async Task The_session_tells_of_changes_that_concern_the_node_and_of_no_others(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await session.ReadAsync(cancellationToken);

        // A status, a task, another node: nothing of it is told. The change after them is.
        await manager.UpdateAsync(manager.Store.View.Nodes.Get("node1")!, stored => stored.Status.Message = "x");
        await manager.CreateAsync(Task("t1"), TestManager.Node("node2"));
        await manager.UpdateAsync(manager.Store.View.Nodes.Get("node1")!, stored => stored.Spec.Availability = NodeAvailability.Drain);
        var next = (await session.ReadAsync(cancellationToken))!;
        Assert.That(next.Node.Spec.Availability, Is.EqualTo(NodeAvailability.Drain));
        Assert.That(next.NetworkBootstrapKeys, Has.Count.EqualTo(6), "every message is whole");

        await manager.UpdateAsync(manager.Store.View.Nodes.Get("node2")!, stored => stored.ManagerStatus = new ManagerStatus { Addr = "10.0.0.2:2377" });
        Assert.That((await session.ReadAsync(cancellationToken))!.Managers, Has.Count.EqualTo(2));
        await manager.UpdateAsync(manager.Store.View.Cluster!, cluster => cluster.NetworkBootstrapKeys[0].LamportTime = 99999);
        Assert.That((await session.ReadAsync(cancellationToken))!.NetworkBootstrapKeys[0].LamportTime, Is.EqualTo(99999));
    }

    [Test]
    public async Task A_session_is_not_opened_without_a_managers_address(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await manager.UpdateAsync(manager.Store.View.Nodes.Get(TestManager.ManagerId)!, stored => stored.ManagerStatus = null);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await RefusedAsync(StatusCode.Unavailable, () => session.ReadAsync(cancellationToken));
    }

    [Test]
    public async Task Heartbeats_answer_with_a_period_near_the_clusters(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        await RefusedAsync(StatusCode.NotFound, () => BeatAsync(node, "x", cancellationToken), "node not registered");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        for (var i = 0; i < 20; i++)
        {
            var period = (await BeatAsync(node, id, cancellationToken)).Period.ToTimeSpan();
            Assert.That(period, Is.InRange(TimeSpan.FromSeconds(4.5), TimeSpan.FromSeconds(5.5)));
        }

        await RefusedAsync(StatusCode.InvalidArgument, () => BeatAsync(node, "other", cancellationToken), "session invalid");
    }

    [Test]
    public async Task A_heartbeat_fetches_the_digest_of_the_tasks_that_serve(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var request = new HeartbeatRequest { SessionId = (await session.ReadAsync(cancellationToken))!.SessionId, DigestsWanted = { "net" } };
        await manager.CreateAsync(On(1, TaskState.Running, TaskState.Running), On(2, TaskState.Starting, TaskState.Running), On(3, TaskState.Running, TaskState.Shutdown));
        var digest = AddressDigest.Of([System.Net.IPAddress.Parse("10.0.1.1")]);
        Assert.That(await AskAsync(), Is.EqualTo(digest));
        await manager.UpdateAsync(manager.Store.View.Nodes.Get("node1")!, stored => stored.Status.State = NodeState.Down);
        Assert.That(await AskAsync(), Is.EqualTo(digest), "not computed for each heartbeat");
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.That(await AskAsync(), Is.Zero);

        async Task<ulong> AskAsync() => (await new DispatcherClient(node).HeartbeatAsync(request, cancellationToken: cancellationToken)).NetworkDigests["net"];

        static SwarmTask On(int number, TaskState state, TaskState desired)
        {
            var task = Task($"t{number}");
            (task.ServiceId, task.Status.State, task.DesiredState) = ("web", state, desired);
            task.Networks.Add(new NetworkAttachment { Network = new() { Id = "net" }, Addresses = { $"10.0.1.{number}/24" } });
            return task;
        }
    }

    [Test]
    public async Task A_period_of_zero_is_never_told(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(configure: cluster => cluster.Spec.Dispatcher = null);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        Assert.That((await BeatAsync(node, id, cancellationToken)).Period.ToTimeSpan(), Is.GreaterThan(TimeSpan.FromSeconds(4)));
    }

    [Test]
    public async Task A_node_without_heartbeat_is_down_after_three_periods(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        var start = time.GetUtcNow();

        // Beating keeps it ready.
        for (var i = 0; i < 5; i++)
        {
            time.Advance(TimeSpan.FromSeconds(5));
            await UntilIdleAsync(time, cancellationToken);
            await BeatAsync(node, id, cancellationToken);
        }

        Assert.That(manager.State("node1"), Is.EqualTo(NodeState.Ready));
        start = time.GetUtcNow();
        await AdvanceUntilDownAsync(time, manager, TimeSpan.FromSeconds(20), cancellationToken);
        Assert.That(time.GetUtcNow() - start, Is.InRange(TimeSpan.FromSeconds(13.5), TimeSpan.FromSeconds(17.5)));
        Assert.That(manager.Store.View.Nodes.Get("node1")!.Status.Message, Is.EqualTo("heartbeat failure"));
        await RefusedAsync(StatusCode.NotFound, () => BeatAsync(node, id, cancellationToken));
        await RefusedAsync(StatusCode.Aborted, () => session.ReadAsync(cancellationToken), "node must disconnect");
    }

    [Test]
    public async Task A_node_that_is_being_migrated_is_not_down_until_that_ends(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await session.ReadAsync(cancellationToken);
        await SetAsync(new NodeMigration { Target = NodeMigration.Types.Target.Swarmnet });
        for (var passed = TimeSpan.Zero; passed < TimeSpan.FromMinutes(1); passed += s_tick)
        {
            await UntilIdleAsync(time, cancellationToken);
            time.Advance(s_tick);
        }

        Assert.That(manager.State("node1"), Is.EqualTo(NodeState.Unknown));
        await SetAsync(null);
        await AdvanceUntilDownAsync(time, manager, TimeSpan.FromSeconds(20), cancellationToken);

        Task SetAsync(NodeMigration? migration) => manager.Store.UpdateAsync(
            transaction => transaction.Update(new Node(transaction.View.Nodes.Get("node1")!) { Migration = migration }), cancellationToken);
    }

    [TestCase(4, 14)]
    [TestCase(20, 22)]
    [TestCase(3600, 22)]
    public async Task Time_in_which_the_leader_stood_still_does_not_count_against_a_node(
        int seconds, int leastLeft, CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await session.ReadAsync(cancellationToken);

        time.StandStill(TimeSpan.FromSeconds(seconds));

        var start = time.GetUtcNow();
        await AdvanceUntilDownAsync(time, manager, TimeSpan.FromHours(1), cancellationToken);
        Assert.That(time.GetUtcNow() - start, Is.GreaterThanOrEqualTo(TimeSpan.FromSeconds(leastLeft)));
    }

    [Test]
    public async Task A_node_that_leaves_is_down_at_once(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        await new DispatcherClient(node).HeartbeatAsync(new HeartbeatRequest { SessionId = id, IsLeaving = true }, cancellationToken: cancellationToken);

        // A beat that was on its way does not bring it back.
        await BeatAsync(node, id, cancellationToken);
        await AdvanceUntilDownAsync(time, manager, TimeSpan.FromSeconds(1), cancellationToken);
        Assert.That(manager.Store.View.Nodes.Get("node1")!.Status.Message, Is.EqualTo("the node has left the swarm"));

        Assert.That(Outage(), Is.EqualTo((NodeOutage.Types.Evidence.Left, false)));
        using var again = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await again.ReadAsync(cancellationToken);
        Assert.That(Outage(), Is.EqualTo((NodeOutage.Types.Evidence.Left, true)));

        (NodeOutage.Types.Evidence, bool IsOver) Outage() => manager.Store.View.Nodes.Get("node1")!.Outages.Select(outage => (outage.Evidence, outage.UpAt is not null)).Single();
    }

    [Test]
    public async Task After_a_restart_nodes_are_unknown_and_get_twice_the_grace(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        using (var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken))
        {
            await session.ReadAsync(cancellationToken);
            await manager.StopAsync();
            await RefusedAsync(StatusCode.Aborted, () => session.ReadAsync(cancellationToken), "node must disconnect");
        }

        Assert.That(manager.State("node1"), Is.EqualTo(NodeState.Disconnected));
        await manager.ListenAsync();
        var status = manager.Store.View.Nodes.Get("node1")!.Status;
        Assert.That((status.State, status.Message), Is.EqualTo((NodeState.Unknown, "Node moved to \"unknown\" state due to leadership change in cluster")));
        var start = time.GetUtcNow();
        await AdvanceUntilDownAsync(time, manager, TimeSpan.FromSeconds(40), cancellationToken);
        Assert.That(time.GetUtcNow() - start, Is.InRange(TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(32)));
        Assert.That(manager.Store.View.Nodes.Get("node1")!.Status.Message, Is.EqualTo("heartbeat failure for node in \"unknown\" state"));
    }

    [Test]
    public async Task Two_sessions_of_one_node_take_turns_until_the_limit(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        using var node = await manager.AddNodeAsync("node1");
        using var first = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var firstId = (await first.ReadAsync(cancellationToken))!.SessionId;
        using var second = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var secondId = (await second.ReadAsync(cancellationToken))!.SessionId;
        Assert.That(secondId, Is.Not.EqualTo(firstId));
        await RefusedAsync(StatusCode.Aborted, () => first.ReadAsync(cancellationToken), "node must disconnect");
        await RefusedAsync(StatusCode.InvalidArgument, () => BeatAsync(node, firstId, cancellationToken), "session invalid");

        // Coming back with the session that still lives is no registration.
        for (var i = 0; i < 5; i++)
        {
            using var resumed = new DispatcherClient(node).Session(Hello(secondId), cancellationToken: cancellationToken);
            Assert.That((await resumed.ReadAsync(cancellationToken))!.SessionId, Is.EqualTo(secondId));
        }

        using var third = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await third.ReadAsync(cancellationToken);
        using var fourth = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await RefusedAsync(
            StatusCode.Unavailable, () => fourth.ReadAsync(cancellationToken), "node node1 exceeded rate limit count of registrations");
    }

    [Test]
    public async Task Assignments_flow(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        await manager.CreateAsync(AssignmentSetTests.On("back", Task("t0")));
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        using var assignments = new DispatcherClient(node).Assignments(new AssignmentsRequest { SessionId = id }, cancellationToken: cancellationToken);
        var complete = (await assignments.ReadAsync(cancellationToken))!;
        Assert.That(complete.Type, Is.EqualTo(AssignmentsMessage.Types.Type.Complete));
        Assert.That(complete.Changes.Single().Assignment.Task.Id, Is.EqualTo("t0"));
        await manager.CreateAsync([.. Enumerable.Range(1, 150).Select(i => Task($"t{i}"))]);
        var incremental = (await assignments.ReadAsync(cancellationToken))!;
        Assert.That((incremental.AppliesTo, incremental.ResultsIn, incremental.Changes.Count), Is.EqualTo((complete.ResultsIn, "2", 150)));
        await manager.UpdateAsync(manager.Store.View.Tasks.Get("t7")!, task => task.DesiredState = TaskState.Shutdown);
        var stop = (await assignments.ReadAsync(cancellationToken))!;
        Assert.That((stop.Changes.Single().Assignment.Task.Id, stop.Changes.Single().Assignment.Task.DesiredState), Is.EqualTo(("t7", TaskState.Shutdown)));
        await manager.CreateAsync(AssignmentSetTests.Service("db", "back"));
        Assert.That((await assignments.ReadAsync(cancellationToken))!.ServiceNames["back"].Names, Is.EqualTo(new[] { "db" }));
    }

    [Test]
    public async Task Assignments_need_a_session(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var assignments = new DispatcherClient(node).Assignments(new AssignmentsRequest { SessionId = "x" }, cancellationToken: cancellationToken);
        await RefusedAsync(StatusCode.NotFound, () => assignments.ReadAsync(cancellationToken), "node not registered");
    }

    [Test]
    public async Task Reported_statuses_are_stored_and_only_move_forward(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        await manager.CreateAsync(Task("t1"), Task("t2"));
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        await ReportAsync(node, id, "t1", TaskState.Running, cancellationToken);
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.State, Is.EqualTo(TaskState.Running));
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.AppliedBy, Is.EqualTo(TestManager.ManagerId));
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.AppliedAt, Is.Not.Null);

        await ReportAsync(node, id, "t1", TaskState.Preparing, cancellationToken);
        await ReportAsync(node, id, "forgotten", TaskState.Running, cancellationToken);
        await ReportAsync(node, id, "t2", TaskState.Failed, cancellationToken);
        Assert.That(manager.Store.View.Tasks.Get("t2")!.Status.State, Is.EqualTo(TaskState.Failed));
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.State, Is.EqualTo(TaskState.Running));
    }

    [Test]
    public async Task A_report_is_acknowledged_when_it_is_stored_and_not_before(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        using var node = await manager.AddNodeAsync("node1");
        await manager.CreateAsync(Task("t1"));
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        manager.BeforeWrite = () => throw new StoreException(StoreError.DiskFull, "no space left on device");
        await RefusedAsync(StatusCode.Unavailable, () => ReportAsync(node, id, "t1", TaskState.Failed, cancellationToken), "no space left on device");

        manager.BeforeWrite = null;
        var report = ReportAsync(node, id, "t1", TaskState.Failed, cancellationToken);
        await time.WhileAsync(report, StatusBatch.Pause, cancellationToken);
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.State, Is.EqualTo(TaskState.Failed));
    }

    [Test]
    public async Task Reports_about_other_nodes_tasks_are_refused(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        await manager.CreateAsync(Task("t1", node: "node2"));
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var id = (await session.ReadAsync(cancellationToken))!.SessionId;
        await RefusedAsync(StatusCode.PermissionDenied, () => ReportAsync(node, id, "t1", TaskState.Running, cancellationToken));
        Assert.That(manager.Store.View.Tasks.Get("t1")!.Status.State, Is.EqualTo(TaskState.Assigned));
    }

    [Test]
    public async Task A_removed_node_is_put_out_and_kept_out(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        using var session = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        await session.ReadAsync(cancellationToken);
        await manager.Store.UpdateAsync(
            transaction =>
            {
                var cluster = transaction.View.Cluster!.Clone();
                cluster.BlacklistedCertificates["node1"] = new BlacklistedCertificate();
                transaction.Update(cluster);
                transaction.Remove(new Node { Id = "node1" });
            },
            cancellationToken);
        await RefusedAsync(StatusCode.Aborted, () => session.ReadAsync(cancellationToken));
        using var again = new DispatcherClient(node).Session(Hello(), cancellationToken: cancellationToken);
        var refusal = await RefusedAsync(StatusCode.PermissionDenied, () => again.ReadAsync(cancellationToken));
        Assert.That(refusal, Does.EndWith("Permission denied: node node1 was removed from swarm"));
    }

    [Test]
    public async Task What_is_too_long_costs_no_other_node_its_reports(CancellationToken cancellationToken)
    {
        // Whatever is reported while the clock stands still is written together.
        var time = new ManualTime();
        await using var manager = await TestManager.StartAsync(time);
        var full = Task("full");
        full.Spec = new TaskSpec { Container = new ContainerSpec { Image = new string('x', StoreTransaction.MaxBytes - 4000) } };
        await manager.CreateAsync(Task("first"), Task("long"), full, Task("other", node: "node2"));
        using GrpcChannel bad = await manager.AddNodeAsync("node1"), good = await manager.AddNodeAsync("node2");
        using var one = new DispatcherClient(bad).Session(Hello(), cancellationToken: cancellationToken);
        using var two = new DispatcherClient(good).Session(Hello(), cancellationToken: cancellationToken);
        string badId = (await one.ReadAsync(cancellationToken))!.SessionId, goodId = (await two.ReadAsync(cancellationToken))!.SessionId;
        await ReportAsync(bad, badId, "first", new TaskStatus { State = TaskState.Running }, cancellationToken);
        Task[] reports =
        [
            ReportAsync(bad, badId, "long", new TaskStatus { State = TaskState.Failed, Err = new string('x', 2 << 20) }, cancellationToken),
            ReportAsync(bad, badId, "full", new TaskStatus { State = TaskState.Failed, Err = new string('x', 2 << 20) }, cancellationToken),
            ReportAsync(good, goodId, "other", new TaskStatus { State = TaskState.Running }, cancellationToken),
        ];
        await time.WhileAsync(System.Threading.Tasks.Task.WhenAll(reports), StatusBatch.Pause, cancellationToken);
        Assert.That((StateOf("other"), StateOf("long")), Is.EqualTo((TaskState.Running, TaskState.Failed)));
        Assert.That(manager.Store.View.Tasks.Get("long")!.Status.Err, Has.Length.EqualTo(4096));
        Assert.That(StateOf("full"), Is.Not.EqualTo(TaskState.Failed), "there is no room for more of it");

        TaskState StateOf(string task) => manager.Store.View.Tasks.Get(task)!.Status.State;
    }

    [Test]
    public async Task A_node_with_a_description_that_no_node_has_gets_no_session(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        var hello = Hello();
        hello.Description.Hostname = new string('x', 300_000);
        using var session = new DispatcherClient(node).Session(hello, cancellationToken: cancellationToken);
        await RefusedAsync(StatusCode.InvalidArgument, () => session.ReadAsync(cancellationToken));
        Assert.That(manager.Store.View.Nodes.Get("node1")!.Description, Is.Null);
    }

    /// <summary>Waits until the loop that watches heartbeats has stored what it found and waits for its next tick.</summary>
    private static async Task UntilIdleAsync(ManualTime time, CancellationToken cancellationToken)
    {
        while (!time.HasTimerWithin(s_tick))
        {
            await System.Threading.Tasks.Task.Delay(1, cancellationToken);
        }
    }

    /// <summary>Moves the clock on tick by tick, never ahead of that loop, until node1 is down.</summary>
    private static async Task AdvanceUntilDownAsync(
        ManualTime time, TestManager manager, TimeSpan limit, CancellationToken cancellationToken)
    {
        await UntilIdleAsync(time, cancellationToken);
        for (var passed = TimeSpan.Zero; manager.State("node1") != NodeState.Down; passed += s_tick)
        {
            Assert.That(passed, Is.LessThanOrEqualTo(limit), "the node is not down in time");
            time.Advance(s_tick);
            await UntilIdleAsync(time, cancellationToken);
        }
    }

    private static SessionRequest Hello(string sessionId = "") => new() { SessionId = sessionId, Description = new NodeDescription { Hostname = "host1" } };

    private static SwarmTask Task(string id, TaskState state = TaskState.Assigned, string node = "node1")
        => new() { Id = id, NodeId = node, Status = new TaskStatus { State = state }, DesiredState = TaskState.Running, Spec = new TaskSpec() };

    private static Task<HeartbeatResponse> BeatAsync(GrpcChannel node, string id, CancellationToken cancellationToken)
        => new DispatcherClient(node).HeartbeatAsync(new HeartbeatRequest { SessionId = id }, cancellationToken: cancellationToken).ResponseAsync;

    private static Task ReportAsync(GrpcChannel node, string id, string task, TaskState state, CancellationToken cancellationToken) =>
        ReportAsync(node, id, task, new TaskStatus { State = state }, cancellationToken);

    private static async Task ReportAsync(GrpcChannel node, string id, string task, TaskStatus status, CancellationToken cancellationToken)
    {
        var request = new UpdateTaskStatusRequest { SessionId = id, Updates = { new UpdateTaskStatusRequest.Types.TaskStatusUpdate { TaskId = task, Status = status } } };
        await new DispatcherClient(node).UpdateTaskStatusAsync(request, cancellationToken: cancellationToken);
    }

    private static async Task<string> RefusedAsync(StatusCode code, Func<Task> call, string? text = null)
    {
        var refusal = await Assert.ThrowsAsync<RpcException>(() => call());
        Assert.That(refusal!.StatusCode, Is.EqualTo(code), refusal.Message);
        Assert.That(refusal.Status.Detail, Is.EqualTo(text ?? refusal.Status.Detail));
        return refusal.Status.Detail;
    }
}
