using SwarmNet.Agent.Executor;
using SwarmNet.Features.Tests.Deployments;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Projects.SimProject;
using FailureAction = SwarmNet.Protocol.UpdateConfig.Types.FailureAction;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Projects;

internal sealed class SlowStartTests
{
    [TestCase(FailureAction.Pause, ExpectedResult = true)]
    [TestCase(FailureAction.Rollback, ExpectedResult = false)]
    public async Task<bool> A_task_may_start_slowly_unless_its_update_is_to_roll_back(FailureAction action)
    {
        await using var stack = new SimStack(1, usesJob: false);
        var (first, second) = (Service("web"), Service("web", "/srv"));
        first.Update = new() { FailureAction = action };
        second.Update = first.Update;
        await stack.UpAsync(first);
        Assert.That(stack.Swarm.View.Tasks.All.Single().Lineage.MayStartSlowly);
        await stack.UpAsync(second);
        return stack.Swarm.Running(stack.Find("web")!.Id).Single().Lineage.MayStartSlowly;
    }

    [Test]
    public async Task An_overdue_task_fails_its_deployment_until_it_is_healthy()
    {
        await using var stack = new SimStack(1, usesJob: false);
        await stack.UpAsync(Service("web"));
        stack.Swarm.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Running);
        await stack.UpAsync(Service("web", "/srv"));
        var task = stack.Swarm.View.Tasks.All.Single(one => one.DesiredState == TaskState.Running);
        stack.Swarm.Nodes[0].Report(task, TaskState.Starting, TaskErrors.Overdue);
        stack.Pass(5);
        Assert.That((stack.Latest!.Outcome, stack.Latest.Message), Is.EqualTo((Outcome.Failed, $"web: {TaskErrors.Overdue}")));

        stack.Swarm.Nodes[0].Report(task, TaskState.Running);
        stack.Pass(40);
        Assert.That(stack.Latest.Outcome, Is.EqualTo(Outcome.Succeeded));
    }
}
