using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Control;

[TestFixture]
public sealed class ServiceLabelTests
{
    private ControlFixture _fixture = null!;

    [SetUp]
    public Task SetUp() => (_fixture = new ControlFixture()).CreateBasics();

    [TearDown]
    public async Task TearDown() => await _fixture.DisposeAsync();

    [Test]
    public async Task What_takes_an_engine_plugin_is_refused_with_what_to_use_instead()
    {
        var secret = new SecretSpec { Annotations = new Annotations { Name = "key" }, Driver = new Driver { Name = "vault" } };
        Assert.That(await ControlFixture.RefusalOf(() => _fixture.Control.CreateSecretAsync(secret, default)), Does.Contain("swarm secret create NAME -"));
        var spec = Specs.Replicated("web", 1);
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Cluster, Source = "data", Target = "/data" });
        Assert.That(await ControlFixture.RefusalOf(() => _fixture.Control.CreateServiceAsync(spec, default)), Does.Contain("volume-opt=type=nfs"));
    }

    [TestCase(ServiceDependency.Label, "db", true, "is a label of the service")]
    [TestCase(PullPolicyLabel.Name, "daily", true, "is \"daily\", where always, missing or never is expected")]
    [TestCase(PullPolicyLabel.Name, "never", false, "is a label of the containers")]
    [TestCase("swarmnet.strategy", "pack", false, "is \"pack\", where spread, binpack or random is expected")]
    [TestCase("swarmnet.weight", "abc", false, "is \"abc\", where a whole number from 0 to 256 is expected")]
    [TestCase("swarmnet.affinity", "sticky", true, "where client-ip or none is expected")]
    [TestCase("swarmnet.timeout.udp", "0s", false, "from 1s to")]
    public async Task A_wrong_label_is_refused(string label, string value, bool ofContainer, string refusal)
    {
        var spec = Specs.Replicated("web", 1);
        (ofContainer ? spec.Task.Container.Labels : spec.Annotations.Labels)[label] = value;
        Assert.That(await ControlFixture.RefusalOf(() => _fixture.Control.CreateServiceAsync(spec, default)), Does.Contain(refusal));
    }

    [TestCase("swarmnet.weight", false)]
    [TestCase("swarmnet.timeout.tcp", true)]
    [TestCase("swarmnet.drain-time", false)]
    [TestCase("swarmnet.drain-time", true)]
    [TestCase("swarmnet.move-timeout", false)]
    [TestCase("swarmnet.strategy", false)]
    public async Task A_stored_wrong_label_may_stay_but_not_change(string label, bool ofContainer)
    {
        await _fixture.Create(new Service { Id = "old", Spec = With("abc", replicas: 1), SpecVersion = new() });
        Assert.That((await Write(With("abc", replicas: 2))).Spec.Replicated.Replicas, Is.EqualTo(2));
        Assert.That(await ControlFixture.RefusalOf(() => Write(With("abd", replicas: 2))), Does.Contain(label));

        ServiceSpec With(string value, uint replicas)
        {
            var spec = Specs.Replicated("web", 1);
            spec.Replicated.Replicas = replicas;
            (ofContainer ? spec.Task.Container.Labels : spec.Annotations.Labels)[label] = value;
            return spec;
        }

        Task<Service> Write(ServiceSpec spec) =>
            _fixture.Control.UpdateServiceAsync("old", _fixture.View.Services.Get("old")!.Meta.Version.Index, spec, RollbackMode.None,
                default);
    }

    [Test]
    public async Task The_same_holds_for_a_node()
    {
        await _fixture.Create(new Node { Id = "n", Spec = With("yes") });
        Assert.That((await Write("yes")).Spec.Annotations.Labels["swarmnet.admit"], Is.EqualTo("yes"));
        Assert.That(await ControlFixture.RefusalOf(() => Write("1")), Does.Contain("swarmnet.admit must be true or false"));

        static NodeSpec With(string value) => new() { Annotations = new Annotations { Labels = { ["swarmnet.admit"] = value } } };

        Task<Node> Write(string value) =>
            _fixture.Control.UpdateNodeAsync("n", _fixture.View.Nodes.Get("n")!.Meta.Version.Index, With(value), default);
    }

    [Test]
    public void And_for_the_swarm([Values("swarmnet.reach", "swarmnet.cert-grace", "swarmnet.remove-dead-nodes")] string label)
    {
        var spec = new ClusterSpec { Annotations = new Annotations { Labels = { [label] = "abc" } } };
        Assert.That(() => ClusterValidator.Check(spec, stored: spec.Clone()), Throws.Nothing);
        Assert.That(
            () => ClusterValidator.Check(spec, stored: new ClusterSpec()), Throws.TypeOf<ControlException>().With.Message.Contains(label));
    }
}
