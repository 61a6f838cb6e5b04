using Google.Protobuf.WellKnownTypes;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Rebalancing;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.RebalanceStatus.Types.State;

namespace SwarmNet.Features.Tests.Rebalancing;

/// <summary>Services that start on node a alone. The leader changes every second, or never.</summary>
[TestFixture(false)]
[TestFixture(true)]
public sealed class RebalanceTests(bool hasElections)
{
    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNode("a");
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void Tasks_move_on_request_as_the_plan_says_one_at_a_time_and_without_a_gap()
    {
        var id = Start(7);
        Join("b", "c");
        Pass(60);
        Assert.That((NodesOf(id), Get(id).Rebalance), Is.EqualTo(("aaaaaaa", (RebalanceStatus?)null)), "off by default");

        var plan = Forecast(id).Moves.Select(move => $"moving {move.Name} from {move.From} to {move.To}").ToList();
        List<string> told = [];
        _cluster.AfterStep = () =>
        {
            Assert.That(_cluster.Running(id).Count(), Is.AtLeast(7));
            Assert.That(_cluster.View.TasksOfService(id).Count(task => !task.IsFinished()), Is.AtMost(8));
            told.Add(Get(id).Rebalance.Message);
        };
        Assert.That((Run(id), NodesOf(id)), Is.EqualTo(("Completed: 4 tasks moved", "aaabbcc")));
        Assert.That(told.Distinct().SkipLast(1), Is.EqualTo(plan));
        Assert.That((Get(id).UpdateStatus, Get(id).PreviousSpec, Forecast(id).IsWorthwhile), Is.EqualTo(((UpdateStatus?)null, (ServiceSpec?)null, false)));
        _cluster.AfterStep = null;
        Assert.That(Run(id), Is.EqualTo("Completed: nothing to move"));
    }

    [Test]
    public void Evening_spreads_services_of_one_replica_and_leaves_those_with_data()
    {
        List<string> ids = [.. Enumerable.Range(0, 9).Select(_ => Start(1))];
        _cluster.UpdateNode("a", node => node.AnonymousVolumes.Add(new AnonymousVolume { ServiceId = ids[0], Path = "/db" }));
        Join("b", "c");
        Assert.That(Plan(evens: false).SelectMany(one => one.Moves), Is.Empty);
        Assert.That(Plan(evens: true)[0].Notes.Single(), Does.Contain("/db is on its node; name the service"));
        Assert.That(Plan(evens: true, areNamed: true)[0].Notes.Single(), Is.EqualTo("the data in /db stays behind"));

        ids.ForEach(Even);
        ids.ForEach(id => End(id));
        Assert.That((string.Concat(ids.Select(NodesOf).Order()), NodesOf(ids[0])), Is.EqualTo(("aaabbbccc", "a")));
        Assert.That(ids.Sum(id => (int)Get(id).Rebalance.Moved), Is.EqualTo(6));

        List<RebalanceForecast> Plan(bool evens, bool areNamed = false) =>
            Rebalance.Forecast(_cluster.View, ids.Select(Get), areNamed, evens, _cluster.Now);
    }

    [Test]
    public void Evening_ends_and_leaves_each_service_spread([Range(1, 10)] int round)
    {
        var random = new Random(TestSeed.Next() + round);
        List<string> ids = [];
        foreach (var node in (string[])["b", "c", "d", "e"])
        {
            ids.AddRange(Enumerable.Range(0, 2).Select(_ => Start((ulong)random.Next(1, 5), random.Next(2) == 0 ? PreferZones : null)));
            Join(node);
            _cluster.UpdateNode(node, added => added.Spec.Annotations.Labels["zone"] = $"{random.Next(2)}");
        }

        ids.ForEach(Even);
        Assert.That(ids.ConvertAll(End), Is.All.StartsWith("Completed"));
        Assert.That(ids.SelectMany(id => Forecast(id).Moves), Is.Empty);
    }

    [Test]
    public void Start_first_keeps_the_spread_among_unequal_nodes(
        [Values(2, 3, 6)] int replicas, [Values(0, 1, 2)] int parallelism, [Values] bool hasZones)
    {
        Start(4);
        Join(replicas == 2 ? ["b"] : ["b", "c"]);
        _cluster.Nodes.ForEach(one => _cluster.UpdateNode(one.Id, node => node.Spec.Annotations.Labels["zone"] = node.Id));
        var id = Start((ulong)replicas, hasZones ? PreferZones : null);
        var spread = NodesOf(id);
        for (var round = 0UL; round < 3; round++)
        {
            _cluster.UpdateService(id, spec =>
            {
                spec.Update = new UpdateConfig { Order = UpdateConfig.Types.UpdateOrder.StartFirst, Parallelism = (ulong)parallelism };
                spec.Task.ForceUpdate = round + 1;
            });
            Pass(40);
            Assert.That(_cluster.Running(id).Select(task => task.Spec.ForceUpdate), Is.All.EqualTo(round + 1));
            Assert.That(NodesOf(id), Is.EqualTo(spread));
        }
    }

    [Test]
    public void Why_notes_replicas_that_share_a_host_needlessly()
    {
        var (free, bound) = (Start(2), Start(2, spec => spec.Task.Placement = new Placement { Constraints = { "node.id==a" } }));
        Assert.That(Note(free), Is.Null);
        Join("b");
        Assert.That((Note(free), Note(bound)), Is.EqualTo(("2 replicas share a, while b has none", (string?)null)));
        Run(free);
        Assert.That(Note(free), Is.Null);

        string? Note(string id) => new RebalancingFeature().Explain(_cluster.View, Get(id), _cluster.Now).SingleOrDefault()?.Text;
    }

    [Test]
    public void Each_other_value_of_the_label_asks_once()
    {
        var id = Start(6);
        Join("b");
        Label(id, RebalanceRules.Request, "1");
        Pass(30);
        Join("c");
        Label(id, "other", "x");
        Pass(30);
        Assert.That(NodesOf(id), Is.EqualTo("aaabbb"));
        Label(id, RebalanceRules.Request, "2");
        Pass(30);
        Assert.That(NodesOf(id), Is.EqualTo("aabbcc"));
    }

    [Test]
    public void Filters_and_preferences_are_the_schedulers()
    {
        var id = Start(9, spec => spec.Task.Placement = new Placement
        {
            Constraints = { "node.id!=e" },
            Preferences = { new PlacementPreference { Spread = new SpreadOver { SpreadDescriptor = "node.labels.zone" } } },
        });
        Join("b", "c", "d", "e");
        _cluster.UpdateNode("d", node => node.Spec.Annotations.Labels["zone"] = "far");
        Assert.That((Run(id), NodesOf(id)), Is.EqualTo(("Completed: 7 tasks moved", "aabbcdddd")));
    }

    [TestCase("binpack", "aaaabb", "Completed: 2 tasks moved")]
    [TestCase("spread", "aabbcc", "Completed: nothing to move")]
    public void Binpack_packs_as_far_as_there_is_room(string strategy, string nodes, string end)
    {
        Join("b", "c");
        var id = Start(6, spec => spec.Task.Resources = new ResourceRequirements { Reservations = new Resources { MemoryBytes = 2L << 30 } });
        Label(id, StrategyLabel.Name, strategy);
        Assert.That((Run(id), NodesOf(id)), Is.EqualTo((end, nodes)));
    }

    [TestCase("bind", "", false, "not moved: the data in /data would stay behind; name the service to move its tasks all the same")]
    [TestCase("volume", "", false, "not moved: the data in /data would stay behind; name the service to move its tasks all the same")]
    [TestCase("volume", "", true, "the data in /data stays behind")]
    [TestCase("volume", "nfs", false, null)]
    [TestCase("tmpfs", "", false, null)]
    public void Local_data_holds_a_task_unless_its_service_is_named(string type, string filesystem, bool isNamed, string? note)
    {
        var mount = new Mount { Type = System.Enum.Parse<Mount.Types.MountType>(type, ignoreCase: true), Target = "/data" };
        mount.VolumeOptions = filesystem.Length == 0 ? null : new() { DriverConfig = new Driver { Options = { ["type"] = filesystem } } };
        var id = Start(2, spec => spec.Task.Container.Mounts.Add(mount));
        Join("b");
        var forecast = Forecast(id, isNamed);
        Assert.That((forecast.Notes.SingleOrDefault(), forecast.Moves.Count), Is.EqualTo((note, isNamed || note is null ? 1 : 0)));
    }

    [Test]
    public void Random_has_nothing_to_rebalance()
    {
        var id = Start(4, spec => spec.Annotations.Labels[StrategyLabel.Name] = "random");
        Join("b");
        Assert.That(() => Run(id), Throws.InstanceOf<ControlException>().With.Message.Contains("its strategy is random"));
    }

    [Test]
    public void It_waits_for_an_update()
    {
        var id = Start(4);
        _cluster.UpdateService(id, spec => spec.Task.Container.Image = "new");
        Pass(4);
        Join("b");
        _cluster.AfterStep = () => Assert.That(
            Get(id).UpdateStatus.State == UpdateStatus.Types.UpdateState.UpdateCompleted || !_cluster.View.TasksOfService(id).Any(task => task.IsMoving()), Is.True);
        Ask(id);
        Pass(1);
        Assert.That(new Explainer(_cluster.View, _cluster.Now).Of(Get(id)).Reasons.Select(reason => reason.Text), Does.Contain("rebalancing: waiting for its update"));
        Assert.That((End(id), NodesOf(id)), Is.EqualTo(("Completed: 2 tasks moved", "aabb")));
    }

    [TestCase(TaskState.Preparing, "^Stopped: web.6 stays on a: the new task t\\d+ has ended: rejected$")]
    [TestCase(TaskState.Running, "^Stopped: web.6 has ended on b after its move: task: non-zero exit \\(1\\)$")]
    public void It_stops_and_tells_when_a_moved_task_fails(TaskState failsIn, string end)
    {
        var id = Start(6);
        _cluster.KeepHistory(0);
        _cluster.AddNode("b").Fails = task => task.Status.State == failsIn && task.Lineage.MovedFrom.Length > 0;
        Assert.That(Run(id), Does.Match(end));
        Pass(30);
        Assert.That(NodesOf(id), Does.StartWith("aaaaa").And.Length.EqualTo(6));
        Assert.That(new Explainer(_cluster.View, _cluster.Now).Of(Get(id)).Reasons.Select(reason => reason.Text), Has.Some.StartWith("rebalancing has stopped: web.6"));
    }

    [Test]
    public void On_join_follows_a_node_that_has_stayed_and_the_service_overrules_the_swarm([Values] bool swarmSaysIt)
    {
        var own = Start(2, spec => spec.Annotations.Labels[RebalanceRules.Mode] = "on-join");
        var off = Start(2, spec => spec.Annotations.Labels[RebalanceRules.Mode] = "off");
        var data = Start(2, spec => spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Target = "/data" }));
        var plain = Start(2);
        _cluster.Commit(t =>
        {
            var cluster = t.View.Cluster!.Clone();
            cluster.Spec.Annotations.Labels[RebalanceRules.Mode] = swarmSaysIt ? "on-join" : "off";
            t.Update(cluster);
        });
        Join("b");
        Pass(25);
        Assert.That(NodesOf(own), Is.EqualTo("aa"));
        Pass(10);
        Assert.That(new[] { own, off, data, plain }.Select(NodesOf), Is.EqualTo(new[] { "ab", "aa", "aa", swarmSaysIt ? "ab" : "aa" }));
    }

    [Test]
    public async Task On_join_follows_a_node_that_is_made_active_again()
    {
        Join("b");
        _cluster.UpdateNode("b", node => node.Spec.Availability = NodeAvailability.Drain);
        var id = Start(2, spec => spec.Annotations.Labels[RebalanceRules.Mode] = "on-join");
        Pass(60);
        var node = _cluster.View.Nodes.Get("b")!;
        await new ControlApi(_cluster.Store).UpdateNodeAsync("b", node.Meta.Version.Index, new NodeSpec(node.Spec) { Availability = NodeAvailability.Active }, default);
        Pass(35);
        Assert.That(NodesOf(id), Is.EqualTo("ab"));
    }

    [Test]
    public void A_node_that_comes_back_gets_tasks_but_not_while_it_flaps()
    {
        Join("b");
        var id = Start(2, spec => spec.Annotations.Labels[RebalanceRules.Mode] = "on-join");
        foreach (var nodes in new[] { "ab", "ab", "aa" })
        {
            _cluster.UpdateNode("b", node =>
            {
                node.Status.State = NodeState.Down;
                NodeOutages.Begin(node, new NodeOutage { DownAt = _cluster.Now.ToTimestamp() });
            });
            Pass(2);
            _cluster.UpdateNode("b", node =>
            {
                node.Status.State = NodeState.Ready;
                NodeOutages.End(node, _cluster.Now.ToTimestamp());
            });
            Pass(40);
            Assert.That(NodesOf(id), Is.EqualTo(nodes));
        }

        Assert.That(Run(id), Is.EqualTo("Completed: nothing to move"));
        _cluster.Advance(TimeSpan.FromHours(1));
        Assert.That(NodesOf(id), Is.EqualTo("ab"));
    }

    [Test]
    public void A_plan_is_bounded()
    {
        var id = Start((Rebalance.MaxMoves * 2) + 2);
        Join("b");
        var forecast = Forecast(id);
        Assert.That((forecast.Moves.Count, forecast.Notes.Single()), Is.EqualTo((Rebalance.MaxMoves, "there may be more moves: a plan shows at most 500")));
    }

    [TestCase(RebalanceRules.Mode, "always", "where on-join or off is expected")]
    [TestCase(RebalanceRules.Mode, "on-join", "it is not a replicated service")]
    [TestCase(RebalanceRules.Request, "1", "it is not a replicated service")]
    public void Labels_that_make_no_sense_are_refused(string label, string value, string refusal)
    {
        var spec = Specs.Global("agent");
        spec.Annotations.Labels[label] = value;
        Assert.That(() => Validation.Check(spec), Throws.InstanceOf<ControlException>().With.Message.Contains(refusal));
    }

    private string Start(ulong replicas, Action<ServiceSpec>? change = null)
    {
        var spec = Specs.Replicated(_cluster.View.Services.Count == 0 ? "web" : _cluster.NewId("other"), replicas);
        change?.Invoke(spec);
        var id = _cluster.AddService(spec);
        Pass(1);
        return id;
    }

    private static void PreferZones(ServiceSpec spec) => spec.Task.Placement =
        new() { Preferences = { new PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.zone" } } } };

    private void Even(string id)
    {
        Rebalance.BeginAsync(new ControlApi(_cluster.Store), id, isNamed: false, evensNodes: true, default).GetAwaiter().GetResult();
        Pass(1);
    }

    private void Join(params string[] ids) => Array.ForEach(ids, id => _cluster.AddNode(id));

    private void Label(string id, string label, string value) => _cluster.UpdateService(id, spec => spec.Annotations.Labels[label] = value);

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            if (hasElections)
            {
                _cluster.Elect();
            }

            _cluster.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private void Ask(string id) => Rebalance.BeginAsync(new ControlApi(_cluster.Store), id, isNamed: false, default).GetAwaiter().GetResult();

    private string Run(string id)
    {
        Ask(id);
        return End(id);
    }

    private string End(string id)
    {
        for (var second = 0; second < 120 && Get(id).Rebalance.State == State.Running; second++)
        {
            Pass(1);
        }

        return $"{Get(id).Rebalance.State}: {Get(id).Rebalance.Message}";
    }

    private RebalanceForecast Forecast(string id, bool isNamed = false) => Rebalance.Forecast(_cluster.View, [Get(id)], isNamed, _cluster.Now).Single();

    private Service Get(string id) => _cluster.View.Services.Get(id)!;

    private string NodesOf(string id) => string.Concat(_cluster.Running(id).Select(task => task.NodeId).Order(StringComparer.Ordinal));
}
