using SwarmNet.Manager.Tests.Store;
using SwarmNet.Manager.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Upgrades;

public sealed class NodeRefusalTests
{
    private static readonly uint[] s_levels = [0, 1, 2, 3, FeatureLevel.Floor - 1, FeatureLevel.Floor, FeatureLevel.Current];

    [Test]
    public async Task Only_the_release_that_a_node_runs_now_decides_its_session(
        [ValueSource(nameof(s_levels))] uint stored, [ValueSource(nameof(s_levels))] uint present)
    {
        await using var store = new StoreFixture();
        var refusal = NodeRefusals.OfSession(store.View, Releases.Node("a", stored), Releases.Node("a", present).Description);
        Assert.That(refusal, present is > 0 and < FeatureLevel.Floor ? Does.StartWith("node a runs version 0.") : Is.Null);
    }

    [Test]
    public async Task No_Docker_Engine_comes_in_once_the_ingress_network_has_grown()
    {
        await using var store = new StoreFixture();
        var docker = Releases.Node("a", FeatureLevel.DockerEngine);
        Assert.That(NodeRefusals.OfJoin(store.View, new Node()), Is.Null);
        await store.Create(new Network
        {
            Id = "grown",
            Spec = new() { Annotations = new() { Name = "grown" }, Ingress = true },
            Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.0.0.0/24" }, new IPAMConfig { Subnet = "10.255.192.0/18" } } },
        });

        Assert.That(NodeRefusals.OfJoin(store.View, new Node()), Does.Contain("an extended ingress network"));
        Assert.That(NodeRefusals.OfSession(store.View, Releases.Node("a", FeatureLevel.Current), docker.Description), Is.Not.Null);
        Assert.That(NodeRefusals.OfJoin(store.View, new Node { JoinFeatureLevel = FeatureLevel.Floor }), Is.Null);
    }
}
