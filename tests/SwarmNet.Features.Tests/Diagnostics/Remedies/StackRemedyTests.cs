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

    [TestCase("MixedRelease: swarm secret update", "v1 bad-web")]
    [TestCase("MixedRelease: swarm stack rollback", "v1")]
    public async Task A_stopped_rotation_is_completed_or_undone(string kind, string serving)
    {
        await using var stack = new SimStack(1, usesJob: false);
        await stack.DeployAsync("v1");
        await stack.RotateAsync("bad-web");
        Assert.That(
            stack.Trouble!.Remedies.Select(remedy => remedy.Command),
            Is.EqualTo(["swarm secret update key FILE", "swarm stack rollback --old-secrets shop"]));

        stack.Swarm.Nodes.ForEach(node => node.Fails = _ => false);
        await (kind.EndsWith("update", StringComparison.Ordinal)
            ? stack.RotateAsync("bad-web")
            : stack.RollBackAsync(new(0) { RestoresSecrets = true }));
        stack.Pass(30);
        Assert.That(string.Join(' ', stack.Serving("web", "worker")), Is.EqualTo(serving));
        Assert.That(stack.Trouble, Is.Null);
    }
}
