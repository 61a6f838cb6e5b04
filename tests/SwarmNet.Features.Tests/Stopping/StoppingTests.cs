using SwarmNet.EngineApi.Access;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Tests.Stopping;

[TestFixture]
internal sealed class StoppingTests
{
    private const string Label = "swarmnet.stopped";

    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(3);
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void A_stopped_service_has_no_task_until_it_is_started(
        [Values] bool isGlobal, [Values(RestartPolicy.Types.Condition.RestartOnAny, RestartPolicy.Types.Condition.RestartOnNone)] RestartPolicy.Types.Condition restart)
    {
        var spec = isGlobal ? Specs.Global("web") : Specs.Replicated("web", 4);
        spec.Task.Restart = new RestartPolicy { Condition = restart };
        var web = new SimService(_cluster, spec);
        var before = web.Tasks.Select(task => task.Id).ToList();
        _cluster.Nodes[0].Report(web.Tasks.First(task => task.NodeId == _cluster.Nodes[0].Id), TaskState.Failed, "task: non-zero exit (1)");

        web.Update(Stop);
        _cluster.Elect();
        _cluster.AddNode();
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Multiple(() =>
        {
            Assert.That(web.Tasks.Select(task => task.Id), Is.EquivalentTo(before), "their logs stay, and no new ones come");
            Assert.That(web.Tasks.Select(task => task.Status.State), Is.All.GreaterThan(TaskState.Running));
            Assert.That(web.Counts, Is.EqualTo(new ServiceTaskCounts(0, 0, 0) { Standby = "stopped" }));
            Assert.That(web.Stored.UpdateStatus.State, Is.EqualTo(State.UpdateCompleted), "what ends the wait of Docker's client");
            Assert.That((web.Why.IsHealthy, web.Why.Summary), Is.EqualTo((true, "0/0 running, stopped")));
            Assert.That(web.Why.Reasons.Single().Remedy, Does.Contain("swarm service start web"));
        });

        web.Update(Start);
        Assert.That((web.Counts, web.Stored.UpdateStatus), Is.EqualTo((new ServiceTaskCounts(4, 4, 0), (UpdateStatus?)null)));
        Assert.That(web.Stored.History.Select(change => change.Fields.LastOrDefault()), Is.EqualTo(new[] { null, "Stopped", "Started" }));
    }

    [Test]
    public void Changes_while_it_is_stopped_count_from_its_start()
    {
        var web = new SimService(_cluster, Specs.Replicated("web", 4));
        web.Update(Stop);
        web.Update(spec => (spec.Replicated.Replicas, spec.Task.Container.Image) = (2, "busybox:2"));
        Assert.That((web.Counts.Running, web.Stored.UpdateStatus.State), Is.EqualTo((0, State.UpdateCompleted)));

        web.Update(Start);
        Assert.That(_cluster.Running(web.Id).Select(task => task.Spec.Container.Image), Is.EqualTo(new[] { "busybox:2", "busybox:2" }));
    }

    [Test]
    public void A_rollback_undoes_the_last_real_change_and_neither_stops_nor_starts([Values] bool isStopped)
    {
        var web = new SimService(_cluster, Specs.Replicated("web", 1));
        web.Update(spec => spec.Task.Container.Image = "busybox:2");
        web.Update(Stop, OperateRules.Admit);
        if (!isStopped)
        {
            web.Update(Start, OperateRules.Admit);
        }

        web.RollBack(OperateRules.Admit);
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(web.Stored.Spec.Task.Container.Image, Is.EqualTo("busybox"));
        Assert.That(_cluster.Running(web.Id).Select(task => task.Spec.Container.Image), Is.EqualTo(isStopped ? [] : new[] { "busybox" }));
    }

    [Test]
    public void The_role_operate_changes_no_other_label()
    {
        var web = new SimService(_cluster, Specs.Replicated("web", 1));
        Assert.That(() => web.Update(spec => spec.Annotations.Labels["a"] = spec.Annotations.Labels[Label] = "true", OperateRules.Admit), Throws.InstanceOf<ControlException>());
        Assert.That(() => web.Update(spec => spec.Annotations.Labels[Label] = "yes"), Throws.InstanceOf<ControlException>().With.Message.Contains("true or false"));
    }

    [Test]
    public void A_job_is_broken_off_and_runs_anew_at_its_start()
    {
        _cluster.Nodes.ForEach(node => node.Speed = 0);
        var job = new SimService(_cluster, Specs.Job("job", 2, 2));
        job.Update(Stop);
        Assert.That(job.Tasks.Select(task => task.DesiredState), Is.EqualTo(new[] { TaskState.Shutdown, TaskState.Shutdown }));

        _cluster.Nodes.ForEach(node => node.Speed = 1);
        job.Update(Start);
        Assert.That(job.Counts.Completed, Is.EqualTo(2));
    }

    [Test]
    public void A_new_service_waits_for_one_that_is_stopped()
    {
        var db = new SimService(_cluster, Specs.Replicated("db", 1));
        db.Update(Stop);
        var spec = Specs.Replicated("web", 1);
        spec.Annotations.Labels[ServiceDependency.Label] = "db";
        var web = new SimService(_cluster, spec);
        Assert.That(web.Tasks.Single().Status.Err, Does.EndWith("but it is stopped"));

        db.Update(Start);
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That(web.Counts.Running, Is.EqualTo(1));
    }

    [Test]
    public async Task A_dry_run_tells_what_stops_and_starts()
    {
        var web = new SimService(_cluster, Specs.Replicated("web", 2));
        Assert.That((await web.ForecastAsync(Stop)).Stop, Is.EqualTo(new[] { "web.1", "web.2" }));
        web.Update(Stop);
        var changed = await web.ForecastAsync(spec => (spec.Replicated.Replicas, spec.Task.Container.Image) = (100_000, "busybox:2"));
        Assert.That((changed.Start, changed.Replace.Count, changed.Warnings.Count), Is.EqualTo((0, 0, 0)));
        Assert.That((await web.ForecastAsync(Start)).Start, Is.EqualTo(2));
    }

    private static void Stop(ServiceSpec spec) => spec.Annotations.Labels[Label] = "true";

    private static void Start(ServiceSpec spec) => spec.Annotations.Labels.Remove(Label);
}
