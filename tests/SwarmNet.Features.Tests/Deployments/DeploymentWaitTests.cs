using SwarmNet.Features.Deployments;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>How long the leader waits before it stores an outcome, and with which faults.</summary>
[TestFixture]
internal sealed class DeploymentWaitTests
{
    private SimStack _stack = null!;

    [SetUp]
    public void Start() => _stack = new SimStack(1, usesJob: false) { HasDatabase = true };

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [TestCase("v1-unplaceable", 15, 18, "Unplaced Blocked Blocked Blocked")]
    [TestCase("v1-bad-web", 40, 55, "- - KeepsFailing -")]
    public async Task A_first_deployment_that_cannot_finish_fails(string version, int earliest, int latest, string faults)
    {
        await _stack.DeployAsync(version, seconds: 0);
        var (record, seconds) = _stack.AwaitOutcome()!.Value;
        Assert.That((record.Outcome, FaultsOf(record)), Is.EqualTo(("failed", faults)));
        Assert.That(seconds, Is.InRange(earliest, latest));
    }

    [Test]
    public async Task An_update_that_finds_no_node_fails_and_succeeds_when_one_comes()
    {
        await _stack.DeployAsync("v1", seconds: 40);
        await _stack.DeployAsync("v2-unplaceable", seconds: 0);
        Assert.That(_stack.AwaitOutcome()!.Value.Record.Message, Does.StartWith("db: waiting for a node"));

        _stack.Swarm.UpdateNode(_stack.Swarm.Nodes[0].Id, node => node.Spec.Annotations = new() { Labels = { ["x"] = "y" } });
        _stack.Pass(3);
        Assert.That(_stack.AwaitOutcome()!.Value.Record.Outcome, Is.EqualTo("succeeded"));
    }

    [Test]
    public async Task Scaling_down_has_not_succeeded_while_a_replica_that_waits_may_be_the_one_that_stays()
    {
        var replicas = 3UL;
        _stack.Shape = spec => (spec.Replicated.Replicas, spec.Task.Placement) =
            (spec.Annotations.Name == "web" ? replicas : 1, new() { MaxReplicas = 1 });
        await _stack.DeployAsync("v1", seconds: 60);
        replicas = 2;
        await _stack.DeployAsync("v1", seconds: 0);
        Assert.That(_stack.Latest!.Outcome, Is.EqualTo(DeploymentRecord.Types.Outcome.Running));
        Assert.That(_stack.AwaitOutcome()!.Value.Record.Outcome, Is.EqualTo("succeeded"));
    }

    [Test]
    public async Task Crashes_are_borne_while_another_service_starts()
    {
        var readyAt = _stack.Swarm.Now.AddSeconds(200);
        _stack.Shape = spec => spec.Annotations.Labels.Remove(ServiceDependency.Label);
        foreach (var node in _stack.Swarm.Nodes)
        {
            node.TryEnter = (task, state) => state != TaskState.Complete && !(IsEarly(task, "db") && state == TaskState.Running);
            node.Fails = task => IsEarly(task, "web") && task.Status.State == TaskState.Running;
        }

        await _stack.DeployAsync("v1", seconds: 0);
        var (record, seconds) = _stack.AwaitOutcome(() => _stack.Swarm.Nodes.ForEach(node => node.Wake()))!.Value;
        Assert.That((record.Outcome, seconds > 200), Is.EqualTo(("succeeded", true)));

        bool IsEarly(SwarmTask task, string service) => task.ServiceAnnotations.Name == service && _stack.Swarm.Now < readyAt;
    }

    [Test]
    public async Task A_slow_crash_loop_is_a_warning()
    {
        await _stack.DeployAsync("v1", seconds: 40);
        for (var crash = 0; crash < 3; crash++)
        {
            Assert.That(_stack.AwaitOutcome()!.Value.Record.Warnings, Is.Empty);
            _stack.Swarm.Nodes[0].Report(_stack.Swarm.Running(_stack.Find("worker")!.Id).Single(), TaskState.Failed, "boom");
            _stack.Pass(12);
        }

        Assert.That(_stack.AwaitOutcome()!.Value.Record.Warnings!.Single(), Does.StartWith("worker: its tasks have ended 3 times"));
    }

    [Test]
    public async Task A_release_whose_migration_is_stopped_is_refused()
    {
        await _stack.DeployAsync("v1", seconds: 40);
        await _stack.UpdateAsync("migrate", Stop);
        var order = await _stack.PlanAsync("v2");
        Stop(order.Services.Single(service => service.Name == "migrate").Spec!);
        await Assert.ThatAsync(() => _stack.SendAsync(order, _stack.Turn()), Throws.Exception.With.Message.Contains("which is stopped"));

        static void Stop(ServiceSpec spec) => spec.Annotations.Labels["swarmnet.stopped"] = "true";
    }

    [TestCase(true, 0, 2)]
    [TestCase(false, 30, 35)]
    public async Task A_rollback_waits_only_for_health_checks_where_it_has_them(bool hasCheck, int earliest, int latest)
    {
        _stack.Shape = spec =>
        {
            spec.Update.Monitor = new() { Seconds = 30 };
            spec.Task.Container.Healthcheck = hasCheck ? new() { Test = { "CMD", "true" } } : null;
        };
        await _stack.DeployAsync("v1", seconds: 60);
        await _stack.DeployAsync("v2", seconds: 0);
        Assert.That(_stack.AwaitOutcome()!.Value.Seconds, Is.GreaterThanOrEqualTo(30));

        await _stack.RollBackAsync(new(0));
        var (record, seconds) = _stack.AwaitOutcome()!.Value;
        Assert.That((record.Outcome, _stack.Serving("db", "web", "worker")[0]), Is.EqualTo(("succeeded", "v1")));
        Assert.That(seconds, Is.InRange(earliest, latest));
    }

    private static string FaultsOf(ListedDeployment record) => string.Join(' ', record.Services.Select(member => member.Fault ?? "-"));
}
