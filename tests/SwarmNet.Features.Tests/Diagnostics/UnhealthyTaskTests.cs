using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics;

/// <summary>What a task's names lead to, and what <c>why</c> says of it, while its health check has not passed.</summary>
internal sealed class UnhealthyTaskTests : WhyFixture
{
    private SwarmTask Web => Swarm.View.TasksOfService(Named("web").Id).Single();

    [TestCase("healthy", "gets no requests until it passes")]
    [TestCase("always", "gets requests all the same")]
    public async Task Why_shows_the_first_failed_check_and_who_reaches_the_task(string reachable, string requests)
    {
        await StartAsync(container => container.Labels["swarmnet.reachable"] = reachable);
        Assert.That(Why("web"), Does.StartWith("BAD").And.Contain(requests).And.Contain("| health check: no database"));

        Report(new() { Step = TaskDetails.Types.Activity.Health, Obstacle = "is overdue" });
        Assert.That(Why("web"), Does.Contain("is overdue").And.Contain(requests));
    }

    [Test]
    public async Task A_failure_in_the_start_period_is_a_note()
    {
        await StartAsync(container => container.Healthcheck = new() { StartPeriod = new() { Seconds = 60 } });
        Assert.That(Ask.Of(Web).Reasons.Select(reason => (reason.IsNote, reason.Lines.Count)), Is.EqualTo([(true, 1)]));
    }

    [Test]
    public async Task Its_slot_finds_it_until_a_healthy_task_has_that_slot_too()
    {
        await StartAsync(_ => { });
        var starting = Web;
        Assert.That(ClusterTasks.Find(Swarm.View, "web.1")?.Id, Is.EqualTo(starting.Id));

        Swarm.Commit(t => t.Create(new SwarmTask(starting) { Id = "healthy", Meta = null, Status = { State = TaskState.Running } }));
        Assert.That(ClusterTasks.Find(Swarm.View, "web.1")?.Id, Is.EqualTo("healthy"));
    }

    [Test]
    public async Task No_container_name_stands_for_an_ID_or_a_slot()
    {
        await StartAsync(_ => { });
        Swarm.Commit(t => t.Update(Web.WithStatus(new TaskStatus { State = TaskState.Preparing }, "manager", t.Now)));
        string[] names = ["web.1", Web.Id, "0123456789ab", "web.2", "db", "postgres-primary"];
        Assert.That(names.Where(name => ClusterTasks.IsReserved(Swarm.View, name)), Is.EqualTo(names[..3]));
    }

    [TestCase("0123456789ab", false)]
    [TestCase(null, false)]
    [TestCase("", true)]
    [TestCase("ba9876543210", true)]
    public void A_host_name_is_chosen_unless_it_is_the_kept_one(string? kept, bool isChosen)
    {
        var config = new ContainerConfig { KeptHostname = kept };
        var container = new ContainerRecord { Id = "a", State = ContainerState.Running, Hostname = "0123456789ab", Config = config };
        Assert.That(TaskHostnames.IsChosen(container), Is.EqualTo(isChosen));
    }

    private async Task StartAsync(Action<ContainerSpec> change)
    {
        Swarm.Nodes.ForEach(sim => Swarm.UpdateNode(sim.Id, node => Manager.Tests.Upgrades.Releases.Run(node, FeatureLevel.Current)));
        await CreateAsync(Specs.Replicated("web", 1), spec => change(spec.Task.Container));
        Report(new() { Step = TaskDetails.Types.Activity.Health, HealthLines = { "no database" } });
    }

    private void Report(TaskDetails details)
    {
        var status = new TaskStatus { State = TaskState.Starting, Details = details, Container = new() { ContainerId = new('a', 64) } };
        Swarm.Commit(t => t.Update(Web.WithStatus(status, "manager", t.Now)));
    }
}
