using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Tests.Draining;

[TestFixture]
public sealed class DrainingTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(2);

    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp() => _cluster = new SimCluster(1);

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [TestCase(DrainLabels.DrainTime, "2h", false, "of at most 1h")]
    [TestCase(DrainLabels.DrainTime, "5s", true, "is a label of the service")]
    [TestCase(DrainLabels.PreStop, "true", false, "is a label of the containers")]
    [TestCase(DrainLabels.PreStop, """["a", 1]""", true, "a line for the shell")]
    [TestCase(DrainLabels.PreStop, """[{"user":"web"}]""", true, "a line for the shell")]
    [TestCase(DrainLabels.PreStop, """[{"command":["a"],"privileged":true}]""", true, "a line for the shell")]
    public void A_wrong_label_is_refused(string label, string value, bool ofContainer, string refusal)
    {
        var spec = Specs.Replicated("web", 1);
        (ofContainer ? spec.Task.Container.Labels : spec.Annotations.Labels)[label] = value;
        Assert.That(() => Validation.Check(spec), Throws.TypeOf<ControlException>().With.Message.Contains(refusal));
    }

    [Test]
    public void Hooks_are_bounded_and_a_test_of_the_shell_is_no_list()
    {
        static IReadOnlyList<PreStopHook> Read(string label) => DrainLabels.HooksOf(new() { Labels = { [DrainLabels.PreStop] = label } });
        static string List(int count) => $"[{string.Join(',', Enumerable.Repeat("""{"command":["a"]}""", count))}]";
        Assert.That(Read(List(DrainLabels.MaxHooks)), Has.Count.EqualTo(DrainLabels.MaxHooks));
        Assert.That(() => Read(List(DrainLabels.MaxHooks + 1)), Throws.TypeOf<FormatException>());
        Assert.That(Read("[ -f a ]").Single().Command, Is.EqualTo(new[] { "/bin/sh", "-c", "[ -f a ]" }));
    }

    [Test]
    public void A_new_drain_time_reaches_the_tasks_that_run_also_across_an_election()
    {
        _cluster.AddNode("a");
        var id = Serve(Specs.Replicated("web", 1));
        var task = _cluster.Running(id).Single().Id;
        _cluster.UpdateService(id, spec => spec.Annotations.Labels[DrainLabels.DrainTime] = "30s");
        _cluster.Elect();
        _cluster.Advance(s_moment);
        Assert.That(Told(), Is.EqualTo((task, "30s")));

        _cluster.UpdateService(id, spec => spec.Annotations.Labels.Remove(DrainLabels.DrainTime));
        _cluster.Advance(s_moment);
        Assert.That(Told(), Is.EqualTo((task, "none")));

        (string, string) Told() => _cluster.Running(id).Select(t => (t.Id, t.ServiceAnnotations.Labels.GetValueOrDefault(DrainLabels.DrainTime, "none"))).Single();
    }

    [Test]
    public void A_replacement_waits_for_drain_time_hooks_and_grace_period_beside_its_minute()
    {
        var node = _cluster.AddNode("a");
        var spec = Specs.Replicated("web", 1);
        (spec.Annotations.Labels[DrainLabels.DrainTime], spec.Task.Container.Labels[DrainLabels.PreStop]) = ("2m", "true");
        var id = Serve(spec);
        _cluster.AddNode("b");
        node.Speed = 0;
        _cluster.UpdateNode("a", stuck => stuck.Spec.Availability = NodeAvailability.Drain);
        _cluster.Advance(TimeSpan.FromSeconds(195));
        Assert.That(_cluster.View.TasksOfNode("b").Single().DesiredState, Is.EqualTo(TaskState.Ready));
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Does.Contain("b"));
    }

    [Test]
    public void A_node_whose_host_is_shut_down_counts_as_drained_until_it_is_back()
    {
        Array.ForEach(["a", "b"], name => _cluster.AddNode(name));
        var id = Serve(Specs.Replicated("web", 2));
        _cluster.UpdateNode("a", node => node.Description.IsShuttingDown = true);
        _cluster.Advance(s_moment);
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Is.EqualTo(new[] { "b", "b" }));

        _cluster.UpdateService(id, spec => spec.Replicated.Replicas = 3);
        _cluster.UpdateNode("a", node => node.Description.IsShuttingDown = false);
        _cluster.Advance(s_moment);
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Does.Contain("a"));
    }

    [Test]
    public void Its_only_task_runs_until_the_new_one_does_where_the_service_starts_first()
    {
        _cluster.AddNode("a");
        var spec = Specs.Replicated("web", 1);
        spec.Update = new UpdateConfig { Order = UpdateConfig.Types.UpdateOrder.StartFirst };
        var id = Serve(spec);
        _cluster.AddNode("b");
        _cluster.AfterStep = () => Assert.That(_cluster.View.TasksOfService(id), Has.Some.Matches<SwarmTask>(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running }));
        _cluster.UpdateNode("a", node => node.Description.IsShuttingDown = true);
        _cluster.Advance(s_moment);
        Assert.That(_cluster.Running(id).Select(task => task.NodeId), Is.EqualTo(new[] { "b" }));
    }

    private string Serve(ServiceSpec spec)
    {
        var id = _cluster.AddService(spec);
        _cluster.Advance(s_moment);
        return id;
    }
}
