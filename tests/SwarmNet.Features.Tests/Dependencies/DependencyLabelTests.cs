using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Dependencies;

public sealed class DependencyLabelTests
{
    private ControlFixture _fixture = null!;

    [SetUp]
    public Task SetUp() => (_fixture = new ControlFixture()).CreateBasics();

    [TearDown]
    public async Task TearDown() => await _fixture.DisposeAsync();

    [TestCase("db:ready", "has the entry \"db:ready\", where SERVICE[:started|healthy|completed[:optional]] is expected")]
    [TestCase("db,", "has the entry \"\"")]
    [TestCase("db:healthy:maybe", "has the entry")]
    [TestCase("WEB", "web -> web")]
    public async Task A_wrong_label_is_refused(string value, string refusal) =>
        Assert.That(await ControlFixture.RefusalOf(() => Create("web", value)), Does.Contain(refusal));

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
