using SwarmNet.Features.Dependencies;
using SwarmNet.Protocol;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>The worker depends on the web service, whose new tasks start only when a test lets them.</summary>
[TestFixture(true)]
[TestFixture(false)]
internal sealed class DependencyOrderTests(bool usesJob)
{
    private SimStack _stack = null!;
    private bool _isWebStuck;

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [Test]
    public async Task A_project_is_updated_and_rolled_back_in_the_order_of_its_dependencies([Values("started", "healthy")] string condition)
    {
        await StartAsync(condition, isProject: true);
        await _stack.DeployAsync("v2");
        _stack.Swarm.Elect();
        AssertThatTheWorkerFollows("v1", "v2");

        await _stack.RollBackAsync(new(1) { RestoresSecrets = true });
        AssertThatTheWorkerFollows("v2", "v1");
        Assert.That(_stack.Runs, Has.Count.EqualTo(2), "a rollback runs no migration");
    }

    [Test]
    public async Task A_dependency_that_fails_ends_the_wait_and_the_deployment()
    {
        await StartAsync("started", isProject: true);
        _isWebStuck = false;
        await _stack.DeployAsync("crashing", seconds: 60);
        Assert.That((_stack.Latest!.Outcome, _stack.Find("worker")!.Hold), Is.EqualTo((Outcome.Failed, (UpdateHold?)null)));

        await _stack.DeployAsync("v3", seconds: 60);
        Assert.That((_stack.Latest.Outcome, _stack.Serving("web", "worker").Single()), Is.EqualTo((Outcome.Succeeded, "v3")));
    }

    [Test]
    public async Task The_services_of_a_stack_are_updated_at_the_same_time()
    {
        await StartAsync("started", isProject: false);
        await _stack.DeployAsync("v2");
        Assert.That(_stack.Serving("worker").Single(), Is.EqualTo("v2"));
    }

    private void AssertThatTheWorkerFollows(string before, string after)
    {
        _stack.Pass(20);
        Assert.That((_stack.Serving("web").Count, _stack.Serving("worker").Single()), Is.EqualTo((0, before)));
        Assert.That(_stack.Find("worker")!.UpdateStatus.Message, Does.StartWith("waiting for service web"));

        _isWebStuck = false;
        _stack.Swarm.Nodes.ForEach(node => node.Wake());
        _stack.Pass(30);
        Assert.That((_stack.Latest!.Outcome, _stack.Serving("web", "worker").Single()), Is.EqualTo((Outcome.Succeeded, after)));
        _isWebStuck = true;
    }

    private async Task StartAsync(string condition, bool isProject)
    {
        (_stack, _isWebStuck) = (new SimStack(1, usesJob), false);
        _stack.Shape = spec =>
        {
            var labels = spec.Annotations.Labels;
            (spec.Replicated.Replicas, labels["swarmnet.stack.replicas"]) = (1, "1");
            labels[ServiceDependency.Label] = spec.Annotations.Name == "web" ? "migrate:completed" : $"web:{condition}";
            if (isProject)
            {
                labels["swarmnet.project-group"] = spec.Annotations.Name;
            }
        };
        _stack.Swarm.Nodes.ForEach(node => node.TryEnter = (task, state) =>
            state != TaskState.Complete && !(_isWebStuck && task.ServiceAnnotations.Name == "web" && state == TaskState.Running));
        await _stack.DeployAsync("v1");
        _isWebStuck = true;
    }
}
