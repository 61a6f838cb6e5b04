using System.Text.Json;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Tests.Deployments;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Planning;

/// <summary>The plan for a secret's value that has been replaced, as a deployment and a restore ask for it.</summary>
internal sealed class ReplacedSecretTests
{
    [TestCase(false, false, "none", "the swarm's value stays")]
    [TestCase(false, true, "update", "has failed or was rolled back")]
    [TestCase(true, false, "update", "^it returns to a value .* may have leaked")]
    [TestCase(true, true, "update", "^it returns to a value .* may have leaked")]
    public async Task Only_a_restore_gets_it(bool isRestore, bool hasNewestFailed, string action, string remark)
    {
        await using var stack = new SimStack(1, usesJob: false) { HasDatabase = true };
        await stack.DeployAsync("v1");
        var first = stack.Swarm.View.Secrets.FindByName("key")!.Spec.Clone();
        await stack.DeployAsync("v2");
        if (hasNewestFailed)
        {
            await stack.DeployAsync("v3-bad-web", seconds: 60);
        }

        await using var draft = new SwarmDraft(stack.Swarm.Store);
        var planner = new Planner<SecretSpec>(draft, new Secrets(), default) { RestoresSecrets = isRestore };
        var step = (await planner.PlanAsync([], [], [first], [], [])).Single();

        Assert.That(step.Action, Is.EqualTo(action));
        Assert.That(step.Error + string.Concat(step.Warnings), Does.Match(remark));
    }

    private sealed class Secrets : IPlanFormat<SecretSpec>
    {
        public string NameOf(SecretSpec body) => body.Annotations.Name;

        public SecretSpec ReadSecret(SecretSpec body) => body;

        public bool IsBadBody(Exception error) => false;

        public NetworkSpec ReadNetwork(SecretSpec body) => throw new NotSupportedException();

        public NetworkSpec? ReadNewNetwork(SecretSpec body, StoreView view) => throw new NotSupportedException();

        public NetworkSpec? ReadSuccessor(SecretSpec body) => throw new NotSupportedException();

        public ConfigSpec ReadConfig(SecretSpec body) => throw new NotSupportedException();

        public ServiceSpec ReadService(SecretSpec body, List<string> warnings) => throw new NotSupportedException();

        public void WriteService(Utf8JsonWriter json, string name, ServiceSpec spec) => throw new NotSupportedException();

        public string DriverOf(Network network) => throw new NotSupportedException();

        public string NetworkId(StoreView view, string key) => throw new NotSupportedException();
    }
}
