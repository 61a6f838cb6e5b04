using SwarmNet.Features.Metrics;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using Condition = SwarmNet.Protocol.RestartPolicy.Types.Condition;
using RunState = SwarmNet.Protocol.JobRun.Types.State;

namespace SwarmNet.Features.Tests;

public sealed class AlertMetricsTests
{
    [TestCase(false)]
    [TestCase(true, RunState.Complete, RunState.Failed)]
    [TestCase(true, RunState.Failed, RunState.Skipped, RunState.Cancelled)]
    [TestCase(true, RunState.Complete, RunState.Missed)]
    [TestCase(false, RunState.Failed, RunState.Complete, RunState.Skipped)]
    public void A_scheduled_job_has_failed_until_a_later_run_completes(bool hasFailed, params RunState[] past)
    {
        var runs = new JobRuns { Past = { past.Select(state => new JobRun { State = state }) }, Running = new JobRun() };
        var service = new Service { Spec = Specs.Replicated("backup", 1), Runs = runs };
        Assert.That(AlertMetrics.HasFailed(StoreView.Empty, service), Is.EqualTo(hasFailed));
    }

    [TestCase(TaskState.Complete, false)]
    [TestCase(TaskState.Failed, true)]
    public async Task Another_job_has_failed_while_a_slot_has_only_failures(TaskState end, bool hasFailed)
    {
        await using var cluster = new SimCluster(1);
        var node = cluster.AddNode();
        var spec = Specs.Replicated("migrate", 1);
        spec.ReplicatedJob = new ReplicatedJob { MaxConcurrent = 1, TotalCompletions = 1 };
        spec.Task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        cluster.AddService(spec);
        cluster.Advance(TimeSpan.FromSeconds(5));
        Assert.That(AlertMetrics.HasFailed(cluster.View, cluster.View.Services.All.Single()), Is.False);

        node.Report(cluster.View.Tasks.All.Single(), end, "");
        cluster.Advance(TimeSpan.FromSeconds(5));
        Assert.That(AlertMetrics.HasFailed(cluster.View, cluster.View.Services.All.Single()), Is.EqualTo(hasFailed));
    }

    [TestCase(true, Condition.RestartOnFailure, TaskState.Complete, ExpectedResult = 0)]
    [TestCase(true, Condition.RestartOnNone, TaskState.Failed, ExpectedResult = 1)]
    [TestCase(false, Condition.RestartOnNone, TaskState.Complete, ExpectedResult = 0)]
    [TestCase(false, Condition.RestartOnFailure, TaskState.Complete, ExpectedResult = 1)]
    public async Task<long> Only_what_is_meant_to_end_and_has_succeeded_wants_no_task(bool isAwaited, Condition restart, TaskState end)
    {
        await using var cluster = new SimCluster(1);
        var node = cluster.AddNode();
        var (migrate, web) = (Specs.Replicated("migrate", 1), Specs.Replicated("web", 0));
        migrate.Task.Restart = new RestartPolicy { Condition = restart };
        web.Annotations.Labels[ServiceDependency.Label] = isAwaited ? "migrate:completed" : "migrate:started";
        cluster.AddService(migrate);
        cluster.AddService(web);
        cluster.Advance(TimeSpan.FromSeconds(5));

        node.Report(cluster.View.Tasks.All.Single(), end, "");
        cluster.Advance(TimeSpan.FromSeconds(5));
        return ServiceMetrics.Desired(cluster.View, cluster.View.Services.FindByName("migrate")!);
    }

    [Test]
    public async Task A_task_waits_for_its_volume_while_that_node_is_down()
    {
        await using var swarm = new SimSwarm(1);
        swarm.Cluster.AddService(SimSwarm.Service("db", "stay", "data"));
        swarm.Settle();
        Assert.That(Waiting(), Is.Zero);

        swarm.PowerOff(swarm.Hosts.Single(host => host.Disk.Has("data")));
        swarm.Settle();
        Assert.That(Waiting(), Is.EqualTo(1));

        int Waiting() => swarm.View.Tasks.All.Count(task => AlertMetrics.WaitsForVolume(swarm.View, task));
    }
}
