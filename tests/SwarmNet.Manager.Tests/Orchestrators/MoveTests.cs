using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Orchestrators;

/// <summary>Tasks that start on node a, before b and c join, and go elsewhere. The leader changes at every tick, or never.</summary>
[TestFixture(false)]
[TestFixture(true)]
public sealed class MoveTests(bool hasElections)
{
    private SimCluster _cluster = null!;
    private string _id = "";
    private int _fewest;

    private Service Service => _cluster.View.Services.Get(_id)!;

    private string Live => string.Join(' ', _cluster.View.TasksOfService(_id).Where(task => task.IsRunnable()).Select(task => $"{task.NodeId}:{task.Status.State}").Order(StringComparer.Ordinal));

    [SetUp]
    public void SetUp() => _cluster = new SimCluster(1);

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [TestCase(UpdateConfig.Types.UpdateOrder.StartFirst, null, 2)]
    [TestCase(UpdateConfig.Types.UpdateOrder.StopFirst, "start-first", 2)]
    [TestCase(UpdateConfig.Types.UpdateOrder.StartFirst, "stop-first", 0)]
    [TestCase(UpdateConfig.Types.UpdateOrder.StopFirst, null, 0)]
    public void A_drain_starts_the_new_task_first_where_the_service_allows_it(UpdateConfig.Types.UpdateOrder order, string? label, int fewest)
    {
        Start(2, spec =>
        {
            spec.Update.Order = order;
            if (label is not null)
            {
                spec.Annotations.Labels[MoveLabels.Order] = label;
            }
        });
        Drain("a");
        Pass(2);
        Assert.That((Live, _fewest, Service.UpdateStatus), Is.EqualTo(("b:Running c:Running", fewest, (UpdateStatus?)null)));
    }

    [Test]
    public void A_host_that_shuts_down_is_as_one_that_is_drained()
    {
        Start(1);
        _cluster.UpdateNode("a", node => node.Description.IsShuttingDown = true);
        Pass(2);
        Assert.That((Live, _fewest), Is.EqualTo(("b:Running", 1)));
    }

    [Test]
    public void The_old_task_stops_at_once_when_the_new_one_finds_no_node()
    {
        Start(1, spec => spec.Task.Placement = new Placement { Constraints = { "node.id==a" } });
        Drain("a");
        Pass(1);
        Assert.That((Live, Service.UpdateStatus), Is.EqualTo((":Pending", (UpdateStatus?)null)));
    }

    [Test]
    public void The_old_task_stops_when_the_new_one_fails_and_that_is_restarted()
    {
        Start(1);
        _cluster.Nodes.ForEach(node => node.Fails = task => task.Lineage.MovedFrom.Length > 0);
        Drain("a");
        Pass(1);
        Assert.That(Live, Is.EqualTo("b:Ready"));
        Pass(6);
        Assert.That((Live, Service.UpdateStatus), Is.EqualTo(("b:Running", (UpdateStatus?)null)));
    }

    [Test]
    public void The_old_task_stops_when_the_time_of_the_new_one_is_over()
    {
        Start(1, spec => spec.Annotations.Labels[MoveLabels.Timeout] = "10s");
        Stall("b");
        Drain("a");
        Pass(9);
        Assert.That(Live, Is.EqualTo("a:Running b:Assigned"));
        Pass(2);
        Assert.That(Live, Is.EqualTo("b:Assigned"));
    }

    [Test]
    public void A_new_task_whose_node_is_drained_too_goes_to_a_third()
    {
        Start(1);
        Stall("b");
        Drain("a");
        Pass(1);
        Drain("b");
        Pass(2);
        Assert.That((Live, _fewest), Is.EqualTo(("c:Running", 1)));
    }

    [Test]
    public void An_old_task_that_ends_meanwhile_is_not_replaced_twice([Values] bool nodeGoesDown)
    {
        Start(1);
        Stall("b");
        Drain("a");
        Pass(1);
        if (nodeGoesDown)
        {
            _cluster.UpdateNode("a", node => node.Status.State = NodeState.Down);
        }
        else
        {
            _cluster.Nodes[0].Report(_cluster.Running(_id).Single(), TaskState.Failed, "boom");
        }

        Pass(1);
        Assert.That((Live, Service.UpdateStatus), Is.EqualTo(("b:Assigned", (UpdateStatus?)null)));
    }

    [Test]
    public void A_scale_down_keeps_the_slot_that_moves_and_runs_rather_than_one_that_starts()
    {
        Start(1);
        Stall("b", "c");
        Drain("a");
        Pass(1);
        _cluster.UpdateService(_id, spec => spec.Replicated.Replicas = 2);
        Pass(1);
        _cluster.UpdateService(_id, spec => spec.Replicated.Replicas = 1);
        Pass(1);
        Assert.That(Live, Is.EqualTo("a:Running b:Assigned"));
        _cluster.UpdateService(_id, spec => spec.Replicated.Replicas = 0);
        Pass(1);
        Assert.That(Live, Is.Empty);
    }

    [Test]
    public void An_update_and_a_drain_that_meet_leave_no_gap([Values] bool isUpdateFirst)
    {
        Start(2);
        Stall("b", "c");
        Action[] steps = [() => Drain("a"), () => _cluster.UpdateService(_id, spec => spec.Task.Container.Image = "new")];
        foreach (var step in isUpdateFirst ? [steps[1], steps[0]] : steps)
        {
            step();
            Pass(1);
        }

        _cluster.Nodes.ForEach(node => node.Speed = 1);
        Pass(10);
        Assert.That(_cluster.Running(_id).Select(task => (task.Spec.Container.Image, task.NodeId == "a")), Is.EqualTo(new[] { ("new", false), ("new", false) }));
        Assert.That((_fewest, Service.UpdateStatus.State), Is.EqualTo((2, UpdateStatus.Types.UpdateState.UpdateCompleted)));
    }

    [Test]
    public void Preferences_do_not_count_the_tasks_that_are_leaving()
    {
        Start(2, spec => spec.Task.Placement = new Placement { Preferences = { new PlacementPreference { Spread = new SpreadOver { SpreadDescriptor = "node.labels.zone" } } } });
        _cluster.UpdateNode("c", node => node.Spec.Annotations.Labels["zone"] = "far");
        Drain("a");
        Pass(2);
        Assert.That(Live, Is.EqualTo("b:Running c:Running"));
    }

    [Test]
    public void A_task_that_would_not_be_restarted_is_not_moved()
    {
        Start(1, spec => spec.Task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnNone });
        Drain("a");
        Pass(2);
        Assert.That(Live, Is.Empty);
    }

    [Test]
    public void A_move_that_was_asked_for_goes_to_its_node_whatever_the_order_of_updates()
    {
        Start(1, spec => spec.Update = null);
        Ask("c");
        Pass(2);
        Assert.That((Live, _fewest, Service.UpdateStatus), Is.EqualTo(("c:Running", 1, (UpdateStatus?)null)));
    }

    [TestCase("fails", "the new task t* has ended: rejected")]
    [TestCase("pauses", "the new task cannot be placed: 1 node not available for new tasks")]
    [TestCase("stalls", "the new task was still assigned after 3 s")]
    public void A_move_that_was_asked_for_is_given_up_and_the_old_task_stays(string trouble, string failure)
    {
        Start(1, spec => spec.Annotations.Labels[MoveLabels.Timeout] = "3s");
        _cluster.KeepHistory(1);
        _cluster.Nodes[2].Fails = _ => trouble == "fails";
        _cluster.Nodes[2].Speed = trouble == "stalls" ? 0 : 1;
        _cluster.UpdateNode("c", node => node.Spec.Availability = trouble == "pauses" ? NodeAvailability.Pause : NodeAvailability.Active);
        Ask("c");
        Pass(10);
        Assert.That((Live, _fewest, Service.UpdateStatus), Is.EqualTo(("a:Running", 1, (UpdateStatus?)null)));
        Assert.That(_cluster.Running(_id).Single().Lineage.Move.Failure, Does.Match($"^{failure.Replace("*", "\\d+", StringComparison.Ordinal)}$"));

        Drain("a");
        Pass(2);
        Assert.That((Live, _fewest), Is.EqualTo(("b:Running", 1)), "a drain tries again");
    }

    [Test]
    public void An_update_does_not_wait_for_a_move_that_was_asked_for()
    {
        Start(1);
        Stall("c");
        Ask("c");
        Pass(1);
        _cluster.UpdateService(_id, spec => spec.Task.Container.Image = "new");
        Pass(1);
        Assert.That(Live, Is.EqualTo("a:Running b:Ready"), "only until the task of the move has stopped");
        _cluster.Nodes[2].Speed = 1;
        Pass(1);
        Assert.That((Live, _fewest, _cluster.Running(_id).Single().Spec.Container.Image), Is.EqualTo(("b:Running", 1, "new")));
    }

    [TestCase(MoveLabels.Order, "first", "where start-first or stop-first is expected")]
    [TestCase(MoveLabels.Timeout, "2d", "of at most 1d")]
    [TestCase(MoveLabels.Order, "start-first", "is for replicated services")]
    public void Labels_that_make_no_sense_are_refused(string label, string value, string refusal)
    {
        var spec = Specs.Global("agent");
        spec.Annotations.Labels[label] = value;
        Assert.That(() => ServiceValidator.Check(spec), Throws.InstanceOf<ControlException>().With.Message.Contains(refusal));
    }

    private void Start(ulong replicas, Action<ServiceSpec>? change = null)
    {
        var spec = Specs.Replicated("web", replicas);
        spec.Update = new UpdateConfig { Parallelism = 1, Order = UpdateConfig.Types.UpdateOrder.StartFirst };
        change?.Invoke(spec);
        _cluster.AddNode("a");
        _id = _cluster.AddService(spec);
        Pass(1);
        _cluster.AddNode("b");
        _cluster.AddNode("c");
        _fewest = int.MaxValue;
        _cluster.AfterStep = () =>
        {
            Invariants.Check(_cluster);
            _fewest = Math.Min(_fewest, _cluster.Running(_id).Select(task => task.Slot).Distinct().Count());
        };
    }

    private void Pass(int seconds)
    {
        for (var tick = 0; tick < seconds * 10; tick++)
        {
            if (hasElections)
            {
                _cluster.Elect();
            }

            _cluster.Advance(TimeSpan.FromMilliseconds(100));
        }
    }

    private void Drain(string id) => _cluster.UpdateNode(id, node => node.Spec.Availability = NodeAvailability.Drain);

    private void Stall(params string[] ids) => _cluster.Nodes.FindAll(node => ids.Contains(node.Id)).ForEach(node => node.Speed = 0);

    private void Ask(string nodeId) => _cluster.Commit(t =>
    {
        var task = _cluster.Running(_id).Single().Clone();
        task.Lineage.Move = new TaskMove { NodeId = nodeId, Since = _cluster.Now.ToTimestamp() };
        t.Update(task);
    });
}
