using SwarmNet.Features.Tests.Deployments;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>Follows what <c>why</c> advises for a stack whose services run different releases.</summary>
internal sealed class StackRemedyTests
{
    [TestCase("MixedRelease: swarm stack rollback")]
    public async Task A_rollback_ends_a_mixed_release(string kind)
    {
        await using var stack = new SimStack(1, usesJob: true);
        await stack.DeployAsync("v1");
        await stack.DeployAsync("v2-bad-worker", seconds: 40);
        Assert.That(stack.Trouble!.Remedies.Single().Command, Is.EqualTo($"{kind.Split(": ")[1]} shop"));

        await stack.RollBackAsync(new(0));
        stack.Pass(30);
        Assert.That(stack.Serving("web", "worker"), Is.EqualTo(["v1"]));
        Assert.That(stack.Trouble, Is.Null);
    }
}
