using System.Net;
using SwarmNet.Agent.Executor;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Tests.Policy;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;
using static SwarmNet.Protocol.UpdateConfig.Types;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Tests.Dependencies;

/// <summary>Updates that must not replace a version which works.</summary>
internal sealed class BadVersionTests : PolicyFixture
{
    private List<string> TaskIds => Running("app").ConvertAll(task => task.Id);

    [Test]
    public async Task Old_tasks_stay_under_any_leader_until_an_update_without_a_node_rolls_back(
        [Values("constraint", "platform", "memory")] string fault, [Values] UpdateOrder order, [Values] bool isGlobal)
    {
        await CreateAsync(isGlobal ? Specs.Global("app") : Specs.Replicated("app", 2), spec =>
            spec.Update = new() { Parallelism = 1, Order = order, FailureAction = FailureAction.Rollback });
        var before = TaskIds;
        await UpdateAsync("app", spec => Break(spec.Task, fault));
        Pass(15);
        Swarm.Elect();
        Pass(10);
        Assert.That(Named("app").UpdateStatus.Message, Does.StartWith("waiting for a node for at most 30 s: no suitable node ("));
        Assert.That(Why("app"), Does.StartWith("BAD"));

        Pass(15);
        Assert.That(TaskIds, Is.EquivalentTo(before));
        Assert.That(Named("app").UpdateStatus.State, Is.EqualTo(State.UpdateRollbackCompleted));
        Assert.That(Why("app"), Does.Contain("update rolled back after 30 s with no suitable node"));
    }

    [Test]
    public async Task It_also_rolls_back_if_the_old_task_ends_meanwhile()
    {
        await CreateAsync(Specs.Replicated("app", 1), spec => spec.Update = new() { FailureAction = FailureAction.Rollback });
        await UpdateAsync("app", spec => Break(spec.Task, "constraint"));
        End("app");
        Pass(45);
        Assert.That((TaskIds.Count, Named("app").UpdateStatus.State), Is.EqualTo((1, State.UpdateRollbackCompleted)));
    }

    [Test]
    public async Task Without_a_rollback_it_waits_until_a_node_is_added()
    {
        await CreateAsync(Specs.Replicated("app", 2));
        var before = TaskIds;
        await UpdateAsync("app", spec => Break(spec.Task, "constraint"));
        Pass(120);
        Assert.That(TaskIds, Is.EquivalentTo(before));
        Assert.That(Why("app"), Does.Contain("keeps its old tasks, because the update needs node.labels.x==y"));

        Swarm.AddNode("n3");
        Swarm.UpdateNode("n3", node => node.Spec.Annotations.Labels["x"] = "y");
        Pass(20);
        Assert.That(Running("app").Select(task => task.NodeId), Is.EqualTo(new[] { "n3", "n3" }));
        Assert.That(Named("app").UpdateStatus.State, Is.EqualTo(State.UpdateCompleted));
    }

    [TestCase(2UL, 7, 2)]
    [TestCase(4UL, 5, 2)]
    public async Task The_room_of_the_old_task_counts_but_only_once(ulong replicas, long gibibytes, int updated)
    {
        await CreateAsync(Specs.Replicated("app", replicas), spec => (spec.Update, spec.Task.Resources) = (new(), Reserving(3)));
        await UpdateAsync("app", spec => spec.Task.Resources = Reserving(gibibytes));
        Pass(30);
        Assert.That(Running("app"), Has.Count.EqualTo(replicas));
        Assert.That(Running("app").Count(task => task.Spec.Resources.Equals(Reserving(gibibytes))), Is.EqualTo(updated));
    }

    [Test]
    public async Task A_constraint_that_no_node_meets_still_stops_a_global_service_that_does_not_roll_back()
    {
        await CreateAsync(Specs.Global("app"));
        await UpdateAsync("app", spec => Break(spec.Task, "constraint"));
        Assert.That(TaskIds, Is.Empty);
    }

    [TestCase("0.0.0.0:80", "127.0.0.1:80 [::1]:80", true)]
    [TestCase("10.0.0.2:80", "127.0.0.1:80 0.0.0.0:81", true)]
    [TestCase("0.0.0.0:80", "127.0.0.1:80 10.0.0.3:80", false)]
    [TestCase("0.0.0.0:80 0.0.0.0:81", "[::]:80 127.0.0.1:81", false)]
    [TestCase("127.0.0.1:80", "127.0.0.1:80", false)]
    public async Task A_task_and_its_restart_fail_if_a_served_port_has_moved_to_loopback(string before, string after, bool fails)
    {
        await CreateAsync(Specs.Replicated("app", 1).Publish(Specs.Port(80, 8080)));
        Report(task => Listening(task, before));
        await UpdateAsync("app", spec => spec.Task.Container.Image = "v2");
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var task = Running("app").Single();
            Assert.That(HealthyListeners.Regression(task, Listening(task, after)), fails ? Does.StartWith("port 80 accepts") : Is.Null);
            End("app");
            Pass(6);
        }

        static TaskListeners Listening(SwarmTask task, string text) => HealthyListeners.Of(task, text.Split(' ').Select(IPEndPoint.Parse));
    }

    [Test]
    public async Task Why_warns_of_a_check_that_says_little()
    {
        await CreateAsync(Specs.Replicated("app", 1));
        Report(_ => new() { LoopbackPorts = { 80 }, IsCheckRedirected = true });
        Assert.That(Why("app"), Does.StartWith("ok").And.Contain("port 80 accepts connections only on loopback").And.Contain("a redirect"));
    }

    [Test]
    public async Task An_update_waits_for_a_job_that_does_not_exist_yet([Values] bool isCreated)
    {
        await ServeAsync("app", 1, (Stack, "shop"));
        var (view, before, tasks) = (Swarm.View, Named("app"), TaskIds);
        await UpdateAsync("app", spec => (spec.Task.ForceUpdate, spec.Annotations.Labels[ServiceDependency.Label]) = (1, "job:completed"));
        Assert.That(Migrations.Warnings(view, before, Named("app")), Has.One.Contains("job, which does not exist"));
        if (isCreated)
        {
            await CreateAsync(Specs.Job("job", 1, 1), spec => Break(spec.Task, "constraint"));
        }

        Pass(20);
        Assert.That(TaskIds.SequenceEqual(tasks), Is.EqualTo(isCreated));
        Assert.That(Why("app"), Does.Contain(isCreated ? "waiting for service job to complete" : "go ahead without job"));
    }

    private static ResourceRequirements Reserving(long gibibytes) => new() { Reservations = new() { MemoryBytes = gibibytes << 30 } };

    private static void Break(TaskSpec spec, string fault)
    {
        spec.Container.Image = fault == "platform" ? "arm" : spec.Container.Image;
        spec.Resources = fault == "memory" ? Reserving(9) : null;
        spec.Placement = fault switch
        {
            "constraint" => new() { Constraints = { "node.labels.x==y" } },
            "platform" => new() { Platforms = { new Platform { Architecture = "arm64" } } },
            _ => null,
        };
    }

    private void Report(Func<SwarmTask, TaskListeners> listeners)
    {
        var task = Running("app").Single().Clone();
        task.Status.Listeners = listeners(task);
        Swarm.Commit(transaction => transaction.Update(task));
    }
}
