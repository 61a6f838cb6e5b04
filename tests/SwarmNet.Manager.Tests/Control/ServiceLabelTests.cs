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

    [TestCase(ServiceDependency.Label, "db:ready", false, "has the entry \"db:ready\", where SERVICE[:started|healthy|completed[:optional]] is expected")]
    [TestCase(ServiceDependency.Label, "db,", false, "has the entry \"\"")]
    [TestCase(ServiceDependency.Label, "db:healthy:maybe", false, "has the entry")]
    [TestCase(ServiceDependency.Label, "WEB", false, "web -> web")]
    [TestCase(ServiceDependency.Label, "db", true, "is a label of the service")]
    [TestCase(PullPolicyLabel.Name, "daily", true, "is \"daily\", where always, missing or never is expected")]
    [TestCase(PullPolicyLabel.Name, "never", false, "is a label of the containers")]
    [TestCase("swarmnet.strategy", "pack", false, "is \"pack\", where spread, binpack or random is expected")]
    public async Task A_wrong_label_is_refused(string label, string value, bool ofContainer, string refusal)
    {
        var spec = Specs.Replicated("web", 1);
        (ofContainer ? spec.Task.Container.Labels : spec.Annotations.Labels)[label] = value;
        Assert.That(await ControlFixture.RefusalOf(() => _fixture.Control.CreateServiceAsync(spec, default)), Does.Contain(refusal));
    }

    [Test]
    public async Task Dependencies_are_bounded()
    {
        var most = string.Join(',', Enumerable.Range(0, ServiceDependency.MaxCount));
        await Create("a", most);
        Assert.That(await ControlFixture.RefusalOf(() => Create("b", most + ",x")), Does.EndWith("256 services at most"));
    }

    [Test]
    public async Task An_update_closes_neither_a_cycle_nor_a_gate()
    {
        var (a, _, c) = (await Create("a", "b"), await Create("b", "c:healthy"), await Create("c", ""));
        Assert.That(await ControlFixture.RefusalOf(() => Update(c, "x,a")), Does.EndWith("c -> a -> b -> c"));
        Assert.That((await Update(c, "x")).IsGated, Is.False);
        Assert.That((await Update(a, "b,c")).IsGated, Is.True);
    }

    private static ServiceSpec Spec(string name, string dependsOn)
    {
        var spec = Specs.Replicated(name, 1);
        spec.Annotations.Labels[ServiceDependency.Label] = dependsOn;
        return spec;
    }

    private Task<Service> Create(string name, string dependsOn) => _fixture.Control.CreateServiceAsync(Spec(name, dependsOn), default);

    private Task<Service> Update(Service service, string dependsOn) =>
        _fixture.Control.UpdateServiceAsync(service.Id, service.Meta.Version.Index, Spec(service.Spec.Annotations.Name, dependsOn), RollbackMode.None, default);
}
