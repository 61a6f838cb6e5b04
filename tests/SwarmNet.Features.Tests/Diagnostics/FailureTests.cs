using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;
using FailureAction = SwarmNet.Protocol.UpdateConfig.Types.FailureAction;

namespace SwarmNet.Features.Tests.Diagnostics;

internal sealed class FailureTests : WhyFixture
{
    [TestCase(FailureAction.Pause, "BAD 2/2 running, update paused\nupdate of Image: paused: task: non-zero exit (3); task ")]
    [TestCase(FailureAction.Rollback, "ok 2/2 running, rolled back\nupdate of Image: rolled back: task: non-zero exit (3); task ")]
    public async Task What_broke_an_update_outlives_its_task_its_node_and_the_leader(FailureAction action, string start)
    {
        Swarm.KeepHistory(0);
        await CreateAsync(Specs.Replicated("web", 2), spec => spec.Update = new() { Parallelism = 1, FailureAction = action });
        await UpdateAsync("web", spec => spec.Task.Container.Image = "busybox:2");
        var broken = End("web", details: new() { LogLines = { "no config" } });
        Swarm.Commit(t => t.Remove(t.View.Nodes.Get(broken.NodeId)!));
        Swarm.Elect();
        Pass(60);
        Assert.That(Swarm.View.Tasks.Get(broken.Id), Is.Null);
        Assert.That(Why("web"), Does.StartWith(start + broken.Id).And.Contain("on the removed node").And.Contain(" ago\n| no config\n"));

        await UpdateAsync("web", spec => spec.Task.Container.Image = "busybox:3");
        Pass(20);
        Assert.That(Why("web"), Is.EqualTo("ok 2/2 running"));
    }

    [Test]
    public async Task A_paused_update_resumes_as_its_remedy_says()
    {
        await CreateAsync(Specs.Replicated("web", 2), spec => spec.Update = new() { Parallelism = 1, Delay = new() { Seconds = 3 } });
        await UpdateAsync("web", spec => spec.Task.Container.Image = "busybox:2");
        End("web");
        Assert.That(Why("web"), Does.Contain("1 task left to replace").And.Contain("resume as it is"));
        await UpdateAsync("web", _ => { });
        Pass(20);
        Assert.That(Named("web").History.Select(change => $"{change.State}"), Is.EqualTo(new[] { "UpdateUnknown", "UpdatePaused", "UpdateCompleted" }));
    }

    [Test]
    public async Task A_crash_loop_is_counted_without_a_history_of_tasks_and_is_over_when_one_stays()
    {
        Swarm.KeepHistory(0);
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Resources = new() { Limits = new() { MemoryBytes = 64 << 20 } });
        for (var i = 0; i < 3; i++)
        {
            End("web", details: new() { OutOfMemory = true });
            Assert.That(Why("web"), Does.StartWith("BAD 0/1").And.Contain("after its restart delay"));
            Pass(6);
        }

        Assert.That(Why("web"), Does.StartWith("BAD 1/1 running\nweb.1: task: non-zero exit (3) (its limit is 64 MiB); task ")
            .And.Contain("; 3 tasks in a row have ended\n-> raise the limit"));
        Pass(120);
        Assert.That(Why("web"), Does.StartWith("ok 1/1"));
    }

    [Test]
    public async Task A_task_that_outlives_a_kill_for_memory_is_in_trouble_for_ten_minutes()
    {
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Resources = new() { Limits = new() { MemoryBytes = 64 << 20 } });
        var task = Swarm.Running(Named("web").Id).Single();
        Swarm.Commit(t => t.Update(task.WithStatus(new(task.Status) { OomKills = new() { Count = 2, LastAt = t.Now } }, "manager", t.Now)));
        Assert.That(Why("web"), Does.StartWith("BAD 1/1 running\nweb.1: out of memory (its limit is 64 MiB); it keeps running, but 2 of")
            .And.Contain("-> raise the limit"));
        Pass(600);
        Assert.That(Why("web"), Does.StartWith("ok 1/1").And.Contain("out of memory"));
    }

    [TestCase(TaskState.Complete, "ok 1/1 completed, 0 running", "completed")]
    [TestCase(TaskState.Failed, "BAD 0/1 running", null)]
    public async Task A_service_that_is_not_restarted_is_done_once_it_has_succeeded(TaskState end, string summary, string? outcome)
    {
        await CreateAsync(
            Specs.Replicated("migrate", 1), spec => spec.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone });
        End("migrate", "", state: end);
        Assert.That(Why("migrate"), Does.StartWith(summary));

        var service = Named("migrate");
        var status = new EngineApi.ApiTopic.StatusSection(Swarm.View, service, Manager.Control.ServiceTaskCounts.Of(Swarm.View, service));
        Assert.That(new Features.Dependencies.UpdateGateFeature().Fields(null!, status).SingleOrDefault().Text, Is.EqualTo(outcome));
    }

    [Test]
    public async Task A_task_that_was_killed_below_its_limit_is_not_told_to_raise_it()
    {
        Swarm.KeepHistory(0);
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Resources = new() { Limits = new() { MemoryBytes = 64 << 20 } });
        End("web", details: new() { OutOfMemory = true, BelowMemoryLimit = true });
        Assert.That(Why("web"), Does.Contain("(it was below its limit of 64 MiB: the node ran out)").And.Contain("--reserve-memory"));
    }

    [TestCase(TaskState.Rejected, "No such image: a: pull access denied for a", "--with-registry-auth")]
    [TestCase(TaskState.Rejected, "No such image: a: manifest for a not found: manifest unknown", "push that tag")]
    [TestCase(TaskState.Rejected, "No such image: a: no matching manifest for linux/amd64", "build the image")]
    [TestCase(TaskState.Rejected, "No such image: a", "try to pull it there")]
    [TestCase(TaskState.Failed, "task: non-zero exit (137): dockerexec: unhealthy container", "--health-start-period")]
    [TestCase(TaskState.Complete, "", "foreground")]
    public async Task An_end_has_its_remedy(TaskState state, string error, string remedy)
    {
        await CreateAsync(Specs.Replicated("web", 1));
        var task = End("web", error, state: state);
        var reason = Ask.Of(Named("web")).Reasons[0];
        Assert.That(reason.Text, Does.StartWith(error.Length > 0 ? error : "exit code 0"));
        Assert.That(reason.Remedy, Does.Contain(remedy));
        Assert.That(reason.LogOf, Is.EqualTo(state == TaskState.Rejected ? "" : task.Id), "as from a stock engine");
    }

    [Test]
    public async Task The_restart_limit_is_named()
    {
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnAny, MaxAttempts = 1, Delay = new() });
        End("web");
        Assert.That(Why("web"), Does.StartWith("ok"));
        End("web");
        Assert.That(Why("web"), Does.StartWith("BAD").And.Contain("is not restarted: the limit of --restart-max-attempts 1 is reached"));
    }

    [Test]
    public async Task What_was_meant_to_end_is_no_trouble()
    {
        await CreateAsync(Specs.Job("job", 2, 2));
        Assert.That(Why("job"), Is.EqualTo("ok 2/2 completed, 0 running"));

        await CreateAsync(Specs.Replicated("web", 1));
        var task = Swarm.Running(Named("web").Id).Single();
        Swarm.UpdateNode(task.NodeId, node => node.Spec.Availability = NodeAvailability.Drain);
        Pass(1);
        Assert.That(Page(Ask.Of(Swarm.View.Tasks.Get(task.Id)!)), Does.StartWith("ok shutdown").And.Contain($"{task.NodeId} is drained"));
    }

    [Test]
    public async Task What_a_node_says_is_bounded_harmless_and_sent_to_no_node()
    {
        await CreateAsync(Specs.Replicated("web", 1));
        Swarm.Nodes.ForEach(one => Swarm.UpdateNode(one.Id, node => node.Description.Hostname = "$(reboot)"));
        End("web", "\e]0;title\a\nforged", new() { LogLines = { Enumerable.Repeat("\e[31msecret" + new string('x', 1000), 100) } });
        var reason = Ask.Of(Named("web")).Reasons[0];
        Assert.That(reason.Lines, Has.Count.EqualTo(TaskStatusLimits.MaxLines).And.All.StartsWith("secret").And.All.Length.AtMost(TaskStatusLimits.MaxLine));
        Assert.That(reason.Text + reason.Remedy, Does.Not.Match(@"\p{Cc}|reboot"));
        Assert.That(string.Concat(Swarm.Nodes.Select(node => new AssignmentSet(node.Id).Next(Swarm.View))), Does.Contain("forged").And.Not.Contain("secret"));
    }

    [Test]
    public async Task The_history_has_each_change_and_a_bound()
    {
        await CreateAsync(Specs.Replicated("web", 1));
        await UpdateAsync("web", spec => spec.Replicated.Replicas = 2);
        await UpdateAsync("web", spec => spec.Task.Placement = new());
        await UpdateAsync("web", spec => spec.Task.Container.Env.Add("A=1"));
        await UpdateAsync("web", _ => { }, RollbackMode.Previous);
        Assert.That(Named("web").History[^1].EndedAt, Is.Null);
        Pass(20);
        Assert.That(
            Named("web").History.Select(change => $"{change.Kind} {change.Replicas} {string.Join(',', change.Fields)}: {change.Message}"),
            Is.EqualTo(new[] { "Created 1 : ", "Scaled 2 Replicas: ", "Updated 2 Env: superseded by the next change", "RolledBack 2 Env: rollback completed" }));

        for (var i = 0; i < ServiceHistory.Kept; i++)
        {
            await UpdateAsync("web", spec => spec.Replicated.Replicas++);
        }

        Assert.That(Named("web").History.Select(change => change.Replicas), Is.EqualTo(Enumerable.Range(3, ServiceHistory.Kept)));
    }
}
