using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Features.DeadNodes;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Control;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Features.Tests.DeadNodes;

/// <summary>Which nodes a simulated leader removes, and when.</summary>
[TestFixture]
internal sealed class DeadNodeTests
{
    private const string Label = "swarmnet.remove-dead-nodes";

    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNode("up");
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void Without_a_label_nothing_is_removed_or_written()
    {
        Down("a");
        Pass(120);
        Assert.That((Left(), _cluster.View.Cluster!.LedSince), Is.EqualTo(("a", (Timestamp?)null)));
        Assert.That(Why("a"), Does.Not.Contain("removed"));

        Rule("1h");
        Assert.That(Left(), Is.Empty, "the time before the label counts");
    }

    [Test]
    public void A_worker_goes_on_time_as_by_node_rm_and_says_why()
    {
        Rule("2h");
        _cluster.AddNode("a");
        var service = _cluster.AddService(Specs.Global("web"));
        _cluster.AdvanceUntil(() => _cluster.Running(service).Count() == 2, TimeSpan.FromSeconds(10), "both run");
        _cluster.Nodes[1].Kill();
        Down("a");
        var at = _cluster.Now.AddHours(2);
        using var removals = _cluster.Store.Watch(change => change is { Before: Node, After: null });
        Pass(119);
        Assert.That(Why("a"), Does.Contain($"will be removed in 60 s ({at:u})"));
        Assert.That(_cluster.View.TasksOfNode("a").Single().Status.State, Is.EqualTo(TaskState.Running));

        Pass(1);
        Assert.That(Left(), Is.Empty);
        Assert.That(_cluster.View.Cluster!.BlacklistedCertificates.Keys, Is.EqualTo(["a"]));
        Assert.That(_cluster.View.TasksOfNode("a").Where(NodeRemoval.IsLive), Is.Empty);
        Assert.That(removals.Events.TryRead(out var removal));
        Assert.That(((Node)removal.Before!).RemovalReason, Is.EqualTo($"down for 2 h, and removed by the swarm's label {Label}=2h"));
    }

    [Test]
    public void More_tasks_than_fit_a_transaction_are_given_up_whatever_their_state()
    {
        Down("a");
        foreach (var some in Enumerable.Range(0, 400).Chunk(100))
        {
            _cluster.Commit(t => Array.ForEach(some, i => t.Create(new SwarmTask
            {
                Id = $"attachment{i}",
                NodeId = "a",
                Spec = new TaskSpec { Attachment = new NetworkAttachmentSpec() },
                Status = new TaskStatus { State = TaskState.Pending },
                DesiredState = TaskState.Running,
            })));
        }

        Pass(5);
        Assert.That(_cluster.View.TasksOfNode("a").Count(NodeRemoval.IsLive), Is.EqualTo(400));
        Rule("1m");
        Assert.That(_cluster.View.TasksOfNode("a").Where(NodeRemoval.IsLive), Is.Empty);
    }

    [Test]
    public void A_nodes_own_label_counts_before_the_swarms_and_without_it()
    {
        Down("own", "10m");
        Down("plain");
        Pass(10);
        Assert.That(Left(), Is.EqualTo("plain"));

        Down("kept", "never");
        Down("odd", "soon");
        Pass(10);
        Down("patient", "1h");
        Rule("5m");
        Pass(59);
        Assert.That(Left(), Is.EqualTo("kept odd patient"));
        Pass(1);
        Assert.That(Left(), Is.EqualTo("kept odd"));
    }

    [Test]
    public void Managers_stay_until_they_are_workers()
    {
        Down("manager", "1m", node => (node.Role, node.Spec.DesiredRole, node.ManagerStatus) = (NodeRole.Manager, NodeRole.Manager, new ManagerStatus { RaftId = 1 }));
        Down("promoted", "1m", node => node.Spec.DesiredRole = NodeRole.Manager);
        Down("demoted", "1m", node => node.ManagerStatus = new ManagerStatus { RaftId = 2 });
        Pass(10);
        Assert.That(Left(), Is.EqualTo("demoted manager promoted"));
        _cluster.UpdateNode("demoted", node => node.ManagerStatus = null);
        Pass(0);
        Assert.That(Left(), Is.EqualTo("manager promoted"));
    }

    [Test]
    public void A_node_that_was_back_has_its_whole_time_again()
    {
        Rule("10m");
        Down("a");
        Pass(9);
        Up("a");
        Pass(5);
        Down("a");
        Pass(9);
        Assert.That(Left(), Is.EqualTo("a"));
        Pass(1);
        Assert.That(Left(), Is.Empty);
    }

    [Test]
    public void What_changes_between_plan_and_write_saves_the_node([Values] bool returns)
    {
        Down("a");
        Pass(5);
        SetRule("1m");
        var remover = new DeadNodeRemover();
        remover.Reset(_cluster.View, _cluster.Now.AddHours(-1));
        var batch = remover.Plan(_cluster.View, _cluster.Now)!;
        Assert.That(batch.Count, Is.EqualTo(2), "since when it leads, and the removal");
        (returns ? () => Up("a") : (Action)(() => SetRule("1h")))();
        _cluster.Commit(batch.Apply);
        Assert.That(Left(), Is.EqualTo("a"));
    }

    [Test]
    public void One_that_never_had_a_session_counts_from_its_joining([Values] bool isMarkedDown)
    {
        Rule("10m");
        _cluster.Commit(t => t.Create(new Node { Id = "a", Spec = new NodeSpec(), Status = new NodeStatus() }));
        Pass(9);
        if (isMarkedDown)
        {
            Down("a");
        }

        Assert.That(Why("a"), Does.Contain("will be removed in 60 s"));
        Pass(1);
        Assert.That(Left(), Is.Empty);
    }

    [Test]
    public void An_election_does_not_begin_the_time_again()
    {
        Rule("3h");
        Down("a");
        Pass(100);
        _cluster.Elect();
        Pass(79);
        Assert.That(Left(), Is.EqualTo("a"));
        Pass(1);
        Assert.That(Left(), Is.Empty);
    }

    [Test]
    public void After_days_without_a_leader_nodes_have_an_hour_to_come_back([Values] bool isElected)
    {
        Rule("24h");
        Down("gone");
        Down("returns");
        Pass(1);
        Clock.Now += TimeSpan.FromDays(3);
        if (isElected)
        {
            _cluster.Elect();
        }

        Pass(59);
        Assert.That(Why("gone"), Does.Contain("will be removed in 60 s").And.Contain("a leader that is new"));
        Up("returns");
        Pass(1);
        Assert.That(Left(), Is.EqualTo("returns"));
    }

    [TestCase(2, 1, 0, false)]
    [TestCase(3, 6, 0, true)]
    [TestCase(3, 7, 0, false)]
    [TestCase(6, 6, 2, true)]
    [TestCase(9, 1, 3, false)]
    public void Many_that_go_down_together_stay(int down, int up, int minutesApart, bool stay)
    {
        _cluster.AddNodes(up - 1);
        Rule("30m");
        for (var i = 0; i < down; i++)
        {
            Down($"d{i}");
            Pass(minutesApart);
        }

        Pass(60);
        Assert.That(_cluster.View.Nodes.Count, Is.EqualTo(stay ? up + down : up));
    }

    [Test]
    public void The_brake_holds_none_that_left_has_a_label_or_died_alone_and_lets_go_when_they_are_replaced()
    {
        Rule("30m");
        Array.ForEach(["a", "b", "c"], id => Down(id));
        Down("own", "30m");
        Down("left", change: node => node.Outages[^1].Evidence = Evidence.Left);
        Pass(6);
        Down("alone");
        Pass(60);
        Assert.That(Left(), Is.EqualTo("a b c"));
        Assert.That(Why("a"), Does.Contain("3 nodes went down together and 1 are up").And.Not.Contain("will be removed"));

        _cluster.AddNodes(6);
        Pass(1);
        Assert.That(_cluster.View.Nodes.All.Where(Removal.IsDead), Is.Empty);
    }

    [Test]
    public void The_rule_does_not_fill_the_cluster_with_blocked_certificates()
    {
        var expiry = _cluster.Now.AddMinutes(5).ToTimestamp();
        _cluster.Commit(t =>
        {
            var cluster = t.View.Cluster!.Clone();
            cluster.BlacklistedCertificates.Add(Enumerable.Range(0, RemovalBrake.MaxBlocked).ToDictionary(i => $"{i:d25}", _ => new BlacklistedCertificate { Expiry = expiry }));
            t.Update(cluster);
        });
        Down("a", "1m");
        Pass(4);
        Assert.That(Why("a"), Does.Contain("20000 removed nodes are blocked already"));
        Pass(1);
        Assert.That(_cluster.View.Cluster!.BlacklistedCertificates.Keys, Is.EqualTo(["a"]));
    }

    [TestCase("1m", true)]
    [TestCase("365d", true)]
    [TestCase("never", true)]
    [TestCase("59s", false)]
    [TestCase("0", false)]
    [TestCase("366d", false)]
    [TestCase("24", false)]
    [TestCase("", false)]
    public async Task Nonsense_is_refused_of_the_swarm_and_of_a_node(string text, bool isTaken)
    {
        var (control, cluster, node) = (new ControlApi(_cluster.Store), _cluster.View.Cluster!.Clone(), _cluster.View.Nodes.Get("up")!.Clone());
        cluster.Spec.Annotations.Labels[Label] = node.Spec.Annotations.Labels[Label] = text;
        Func<Task>[] updates =
        [
            () => control.UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, default, default), () => control.UpdateNodeAsync("up", node.Meta.Version.Index, node.Spec, default),
        ];
        foreach (var update in updates)
        {
            if (isTaken)
            {
                await update();
            }
            else
            {
                Assert.That(await ControlFixture.RefusalOf(update), Does.Contain("InvalidArgument").And.Contain("never, or a time from 1m to 365d"));
            }
        }
    }

    private ManualTime Clock => (ManualTime)_cluster.Store.Time;

    // In steps that are long for a simulation, and no standstill for a leader.
    private void Pass(int minutes)
    {
        _cluster.Advance(TimeSpan.Zero);
        for (var step = 0; step < 2 * minutes; step++)
        {
            Clock.Now += TimeSpan.FromSeconds(30);
            _cluster.Advance(TimeSpan.Zero);
        }
    }

    private void SetRule(string text) => _cluster.Commit(t =>
    {
        var cluster = t.View.Cluster!.Clone();
        cluster.Spec.Annotations.Labels[Label] = text;
        t.Update(cluster);
    });

    private void Rule(string text)
    {
        SetRule(text);
        Pass(0);
    }

    // As the dispatcher writes it.
    private void Down(string id, string? label = null, Action<Node>? change = null)
    {
        if (_cluster.View.Nodes.Get(id) is null)
        {
            _cluster.Commit(t => t.Create(Specs.ReadyNode(id)));
        }

        _cluster.UpdateNode(id, node =>
        {
            node.Status.State = NodeState.Down;
            node.Certificate = new Certificate { Certificate_ = ByteString.CopyFromUtf8("unreadable") };
            NodeOutages.Begin(node, new NodeOutage { DownAt = _cluster.Now.ToTimestamp() });
            if (label is not null)
            {
                node.Spec.Annotations.Labels[Label] = label;
            }

            change?.Invoke(node);
        });
    }

    private void Up(string id) => _cluster.UpdateNode(id, node =>
    {
        node.Status.State = NodeState.Ready;
        NodeOutages.End(node, _cluster.Now.ToTimestamp());
    });

    private string Left() => string.Join(' ', _cluster.View.Nodes.All.Select(node => node.Id).Except(["up"]).Order(StringComparer.Ordinal));

    private string Why(string id) => string.Join('\n', new Explainer(_cluster.View, _cluster.Now).Of(_cluster.View.Nodes.Get(id)!).Reasons.Select(reason => reason.Text));
}
