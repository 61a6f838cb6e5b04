using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Dependencies;

[TestFixture]
public sealed class StartGateTests
{
    private static readonly string[] Modes = ["replicated", "global", "job", "global job"];

    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNodes(2);
        _cluster.KeepHistory(0);

        // Tasks move only when a test reports for them.
        _cluster.Nodes.ForEach(node => node.Speed = 0);
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [TestCaseSource(nameof(Modes))]
    public void Tasks_wait_with_their_reason_under_any_leader_until_a_task_is_healthy(string mode)
    {
        var web = Add("web", "db:healthy", mode);
        Waits(web, "db to be healthy, but it does not exist");
        var db = Add("db");
        Report(db, TaskState.Starting);
        _cluster.Elect();
        Pass(10);
        Waits(web, "db to be healthy");
        Report(db, TaskState.Running);
        IsPlaced(web);
    }

    [Test]
    public void A_container_that_ended_before_its_health_check_was_not_healthy()
    {
        var (db, web) = (Add("db"), Add("web", "db:healthy"));
        var task = _cluster.View.TasksOfService(db).First().Clone();
        task.Status = new() { State = TaskState.Running, Container = new ContainerStatus { ContainerId = "c", ExitCode = 1 } };
        _cluster.Commit(t => t.Update(task));
        Waits(web, "db to be healthy");
    }

    [Test]
    public void Started_does_not_wait_for_the_health_check()
    {
        var (db, web) = (Add("db"), Add("web", "db"));
        Report(db, TaskState.Starting);
        Waits(web, "db to start");
        Pass(2);
        IsPlaced(web);
    }

    [TestCaseSource(nameof(Modes))]
    public void Completed_waits_for_all_tasks(string mode)
    {
        var (migrate, web) = (Add("migrate", mode: mode, once: true), Add("web", "migrate:completed"));
        Report(migrate, TaskState.Complete);
        Waits(web, "migrate to complete");
        Report(migrate, TaskState.Complete);
        IsPlaced(web);
    }

    [TestCaseSource(nameof(Modes))]
    public void A_failure_for_good_is_named_first_and_does_not_hold_where_it_is_optional(string mode)
    {
        Add("db");
        var migrate = Add("migrate", mode: mode, once: true);
        var (web, easy) = (Add("web", "db,migrate:completed"), Add("easy", "nobody:started:optional,migrate:completed:optional"));
        Waits(easy, "migrate to complete");
        Report(migrate, TaskState.Failed);
        Waits(web, "migrate to complete, but it has failed for good");
        IsPlaced(easy);
    }

    [Test]
    public void A_service_that_wants_no_tasks_does_not_hold()
    {
        var (db, web) = (Add("db"), Add("web", "db:completed"));
        Waits(web, "db to complete, but it is restarted whenever it ends: its restart condition must be none or on-failure");
        _cluster.UpdateService(db, spec => spec.Replicated.Replicas = 0);
        IsPlaced(web);
    }

    [Test]
    public void The_gate_stays_open()
    {
        var (db, web) = (Add("db"), Add("web", "db"));
        Report(db, TaskState.Running);
        IsPlaced(web);
        _cluster.RemoveService(db);
        _cluster.Elect();
        Report(web, TaskState.Failed);
        _cluster.UpdateService(web, spec => spec.Replicated.Replicas = 4);
        IsPlaced(web);
    }

    [Test]
    public void A_new_leader_lets_the_tasks_go_where_the_old_one_had_only_opened_the_gate()
    {
        var web = Stored(Add("web", "db"));
        web.IsGated = false;
        _cluster.Commit(t => t.Update(web));
        _cluster.Elect();
        IsPlaced(web.Id);
    }

    [Test]
    public void Of_a_service_that_was_updated_while_it_waited_only_the_new_revision_starts()
    {
        var web = Add("web", "db");
        _cluster.UpdateService(web, spec => spec.Task.Container.Image = "new");
        Waits(web, "db to start, but it does not exist");
        _cluster.UpdateService(web, spec => spec.Annotations.Labels.Clear());
        IsPlaced(web);
        Assert.That(Live(web).Select(task => task.Spec.Container.Image), Is.EqualTo(new[] { "new", "new" }));
    }

    private string Add(string name, string dependsOn = "", string mode = "replicated", bool once = false)
    {
        var spec = mode switch { "replicated" => Specs.Replicated(name, 2), "job" => Specs.Job(name, 2, 2), _ => Specs.Global(name) };
        if (mode == "global job")
        {
            spec.GlobalJob = new GlobalJob();
        }

        spec.Annotations.Labels[ServiceDependency.Label] = dependsOn;
        spec.Task.Restart = once ? new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnNone } : null;
        var id = _cluster.AddService(spec);
        Pass(1);
        return id;
    }

    private Service Stored(string id) => _cluster.View.Services.Get(id)!.Clone();

    private void Pass(int seconds) => _cluster.Advance(TimeSpan.FromSeconds(seconds));

    private IEnumerable<SwarmTask> Live(string id) => _cluster.View.TasksOfService(id).Where(task => task.Status.State <= TaskState.Running);

    private void Report(string id, TaskState state) => _cluster.Nodes[0].Report(Live(id).First(), state);

    private void Waits(string id, string what) => AllAre(id, TaskState.Pending, "waiting for service " + what);

    private void IsPlaced(string id) => AllAre(id, TaskState.Assigned, "");

    private void AllAre(string id, TaskState state, string error)
    {
        Pass(1);
        Assert.That(Live(id).Select(task => (task.Status.State, task.Status.Err)).Distinct(), Is.EqualTo(new[] { (state, error) }));
    }
}
