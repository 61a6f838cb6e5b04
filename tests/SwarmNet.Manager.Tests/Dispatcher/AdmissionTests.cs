using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

[CancelAfter(60_000)]
public sealed class AdmissionTests
{
    [Test]
    public async Task Only_the_first_session_of_a_node_that_can_be_tried_begins_a_hold(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        Assert.That(await RegisterAsync("first", true), Is.Null, "there is nobody to try it with");
        Assert.That(await RegisterAsync("old", false), Is.Null);
        Assert.That(await RegisterAsync("old", true), Is.Null, "upgraded");
        Assert.That(await RegisterAsync("first", true), Is.Null, "restarted");
        Assert.That(await RegisterAsync("new", true), Is.EqualTo(new NodeAdmission { IsHeld = true }));
        Assert.That(await RegisterAsync("new", true), Is.EqualTo(new NodeAdmission { IsHeld = true }), "a restart is no cure");
        Assert.That(await RegisterAsync("new", false), Is.Null, "downgraded");

        async Task<NodeAdmission?> RegisterAsync(string id, bool answersProbes)
        {
            using var channel = manager.Store.View.Nodes.Get(id) is null ? await manager.AddNodeAsync(id) : manager.Channel(manager.Issue(SwarmRoles.Worker, id));
            using var session = new Protocol.Dispatcher.DispatcherClient(channel).Session(
                new SessionRequest { Description = new NodeDescription { AnswersProbes = answersProbes } }, cancellationToken: cancellationToken);
            return (await session.ReadAsync(cancellationToken))!.Node.Admission;
        }
    }

    [Test]
    public async Task A_node_whose_address_has_changed_or_come_back_is_checked_again_without_a_hold()
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        var node = TestManager.Node("moved");
        (node.Description, node.Status) = (new() { AnswersProbes = true }, new() { State = NodeState.Ready, Addr = "192.0.2.1" });
        Assert.That(AdmissionRules.AtSession(manager.Store.View, node, node.Description, "192.0.2.1"), Is.Null);
        Assert.That(AdmissionRules.AtSession(manager.Store.View, node, node.Description, "192.0.2.2"), Is.EqualTo(new NodeAdmission()));
        node.Admission = new() { IsHeld = true, LacksAddress = true, Fault = "gone" };
        Assert.That(AdmissionRules.AtSession(manager.Store.View, node, node.Description, "192.0.2.1"), Is.EqualTo(new NodeAdmission()));
        Assert.That(AdmissionRules.After(node.Admission, new NodeAdmission()), Is.EqualTo(node.Admission), "the verdict of an older check");
    }

    [Test]
    public async Task A_node_without_its_address_is_held_only_while_another_can_take_its_tasks(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        using var channel = await manager.AddNodeAsync("lost");
        var request = new SessionRequest { Description = new NodeDescription { AnswersProbes = true, MissingAddress = "192.0.2.1" } };
        using var session = new Protocol.Dispatcher.DispatcherClient(channel).Session(request, cancellationToken: cancellationToken);
        var alone = (await session.ReadAsync(cancellationToken))!.Node;
        Assert.That(alone.Admission.IsHeld, Is.False);
        Assert.That(alone.Status.Message, Does.StartWith("its host no longer has the address 192.0.2.1"));

        var time = new ManualTime();
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Admissions(manager.Store, () => null, time, NullLogger.Instance).RunAsync(term.Token);
        var other = TestManager.Node("other");
        (other.Description, other.Status) = (new(), new() { State = NodeState.Ready });
        await manager.CreateAsync(other);
        await UntilCutOffAsync(true);
        Assert.That(Lost().Status.Message, Does.StartWith("this node gets no tasks: its host no longer has the address 192.0.2.1"));
        await manager.UpdateAsync(manager.Store.View.Nodes.Get("other")!, node => node.Status.State = NodeState.Down);
        await UntilCutOffAsync(false);
        await term.CancelAsync();
        await running;

        Node Lost() => manager.Store.View.Nodes.Get("lost")!;

        Task UntilCutOffAsync(bool expected) => Eventually.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return AdmissionRules.IsCutOff(Lost()) == expected;
            },
            cancellationToken);
    }

    [Test]
    public async Task An_admitted_node_is_held_when_two_checks_in_a_row_fail(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        foreach (var id in new[] { "flaky", "good", "lost" })
        {
            var node = TestManager.Node(id);
            (node.Description, node.Status) = (new() { AnswersProbes = true }, new() { State = NodeState.Ready });
            await manager.CreateAsync(node);
        }

        var (time, flakyChecks) = (new ManualTime(), 0);
        AdmissionTrial trial = (_, node, _, _) => Task.FromResult<NodeAdmission?>(
            node.Id == "lost" || (node.Id == "flaky" && ++flakyChecks == 1) ? new() { Fault = "closed", IsHeld = true } : new());
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Admissions(manager.Store, () => trial, time, NullLogger.Instance).RecheckAsync(term.Token);
        await time.AdvanceUntilAsync(
            () => manager.Store.View.Nodes.Get("lost")!.Admission is not null, TimeSpan.FromHours(1), cancellationToken);
        await term.CancelAsync();
        await running;
        Assert.That(
            manager.Store.View.Nodes.All.SelectMany(NodeConditions.Of, (node, name) => $"{node.Id} {name} {node.Admission.IsHeld}"),
            Is.EqualTo(new[] { "lost OverlayBroken True" }));
    }

    [Test]
    public async Task A_node_that_gossip_does_not_show_is_checked_ahead_of_its_turn(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        foreach (var id in Enumerable.Range(10, 200))
        {
            var node = TestManager.Node($"{id}");
            (node.Description, node.Status) = (new() { AnswersProbes = true }, new() { State = NodeState.Ready, Addr = $"192.0.2.{id}" });
            await manager.CreateAsync(node);
        }

        var (time, hasTurnCome) = (new ManualTime(), new TaskCompletionSource());
        AdmissionTrial trial = (_, node, _, _) => node.Id == "99"
            ? Task.FromResult<NodeAdmission?>(new() { Fault = "alone", IsHeld = true, LacksGossip = true, HasPaths = true })
            : Task.FromResult<NodeAdmission?>(node.Id == "98" && hasTurnCome.TrySetResult() ? null : new());
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Admissions(manager.Store, () => trial, time, NullLogger.Instance) { Witness = new AllBut(99) }
            .RecheckAsync(term.Token);

        // Its turn would come last.
        await time.AdvanceUntilAsync(
            () => manager.Store.View.Nodes.Get("99")!.Admission is not null, TimeSpan.FromHours(1), cancellationToken);
        await term.CancelAsync();
        await running;
        Assert.That(NodeConditions.Of(manager.Store.View.Nodes.Get("99")!), Is.EqualTo(new[] { "GossipBroken" }));
        Assert.That(hasTurnCome.Task.IsCompleted, Is.False);
    }

    [Test]
    [Category("Slow")]
    public async Task A_round_over_a_thousand_nodes_takes_thirty_periods(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        foreach (var ids in Enumerable.Range(0, 1000).Chunk(100))
        {
            await manager.CreateAsync([.. ids.Select(id => new Node(TestManager.Node($"{id}"))
            {
                Description = new() { AnswersProbes = true },
                Status = new() { State = NodeState.Ready },
            })]);
        }

        var (time, seen) = (new ManualTime(), new System.Collections.Concurrent.ConcurrentDictionary<string, bool>());
        AdmissionTrial trial = (_, node, _, _) => Task.FromResult<NodeAdmission?>(seen.TryAdd(node.Id, true) ? new() : null);
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Admissions(manager.Store, () => trial, time, NullLogger.Instance).RecheckAsync(term.Token);
        for (var period = 1; period <= 30; period++)
        {
            var (before, expected) = (Math.Min(999, (period - 1) * 34), Math.Min(1000, period * 34));
            await time.AdvanceUntilAsync(() => seen.Count > before, TimeSpan.FromHours(1), cancellationToken);
            await Eventually.UntilAsync(() => seen.Count >= expected, cancellationToken);
        }

        await term.CancelAsync();
        await running;
        Assert.That(seen, Has.Count.EqualTo(1000));
    }

    [Test]
    public async Task A_full_disk_is_in_the_status_and_never_costs_the_session(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        using var channel = await manager.AddNodeAsync("full");
        var first = await OpenAsync("", "the disk is full");
        Assert.That(first.Node.Status.Message, Is.EqualTo("this node gets no new tasks: the disk is full"));
        Assert.That((await OpenAsync(first.SessionId, "")).Node.Status.Message, Is.Empty);
        manager.BeforeWrite = () => throw new Store.StoreException(Store.StoreError.DiskFull, "no space left on device");
        Assert.That((await OpenAsync(first.SessionId, "the disk is full")).SessionId, Is.EqualTo(first.SessionId));
        manager.BeforeWrite = null;

        async Task<SessionMessage> OpenAsync(string sessionId, string problem)
        {
            var request = new SessionRequest { SessionId = sessionId, Description = new NodeDescription { DiskProblem = problem } };
            using var session = new Protocol.Dispatcher.DispatcherClient(channel).Session(request, cancellationToken: cancellationToken);
            return (await session.ReadAsync(cancellationToken))!;
        }
    }

    [Test]
    public async Task A_hold_lasts_until_the_cure_or_the_label_and_silence_or_doubt_hold_nobody(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync(new ManualTime());
        foreach (var id in new[] { "witness", "cured", "labelled", "silent", "doubtful" })
        {
            var node = TestManager.Node(id);
            (node.Description, node.Status) = (new() { AnswersProbes = true }, new() { State = NodeState.Ready });
            node.Admission = id == "witness" ? null : new() { IsHeld = true };
            await manager.CreateAsync(node);
        }

        var (time, isLater) = (new ManualTime(), false);
        AdmissionTrial trial = (_, node, _, _) => Task.FromResult(node.Id switch
        {
            "silent" => null,
            "cured" when isLater => new NodeAdmission(),
            "doubtful" => new NodeAdmission { Fault = isLater ? "later" : "lost", IsHeld = isLater },
            _ => new NodeAdmission { Fault = "lost", IsHeld = true },
        });
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Admissions(manager.Store, () => trial, time, NullLogger.Instance).RunAsync(term.Token);
        await Eventually.UntilAsync(() => manager.Store.View.Nodes.All.Count(node => node.Admission?.Fault == "lost") == 3, cancellationToken);
        Assert.That(Get("silent").Admission.IsHeld);
        var held = Get("cured");
        Assert.That(held.Status.Message, Is.EqualTo("this node gets no tasks that need overlay networks until this is fixed: lost"));
        await UntilAsync(() => Get("silent").Admission is null);
        Assert.That(Get("cured"), Is.SameAs(held), "the same fault is not written again");

        isLater = true;
        await manager.UpdateAsync(Get("labelled"), node => node.Spec.Annotations = new() { Labels = { [AdmissionRules.Label] = "true" } });
        await UntilAsync(() => Get("cured").Admission is null && Get("labelled").Admission is null && Get("doubtful").Admission.Fault == "later");
        Assert.That((Get("cured").Status.Message, Get("doubtful").Admission.IsHeld), Is.EqualTo(("", false)));
        await term.CancelAsync();
        await running;

        Node Get(string id) => manager.Store.View.Nodes.Get(id)!;

        Task UntilAsync(Func<bool> condition) => Eventually.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return condition();
            },
            cancellationToken);
    }

    private sealed class AllBut(int missing) : IHostWitness
    {
        public IReadOnlyCollection<IPAddress> Lost() => [];

        public IReadOnlyList<IPAddress> Alive() =>
            [.. Enumerable.Range(10, 200).Except([missing]).Select(n => IPAddress.Parse($"192.0.2.{n}"))];

        public Task<bool> ProbeAsync(IPAddress host) => Task.FromResult(true);

        public void GiveUp(IPAddress host) => Assert.Fail("no node is down");
    }
}
