using SwarmNet.Manager.Control;
using SwarmNet.Protocol;
using static SwarmNet.Manager.Tests.Control.ControlFixture;

namespace SwarmNet.Manager.Tests.Control;

public sealed class HostAccessPolicyTests
{
    private const string Flag = "'swarm update --allow-privileged'";

    private ControlFixture _swarm = null!;

    [SetUp]
    public Task SetUp() => (_swarm = new ControlFixture()).CreateBasics();

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [TestCase("true", "")]
    [TestCase("false", "/dev/fuse")]
    public async Task No_service_has_it_while_the_policy_is_off(string privileged, string devices)
    {
        var asking = Spec(privileged, devices);
        Assert.That(await RefusalOf(() => CreateAsync(asking)), Does.EndWith(Flag));
        await CreateAsync(Spec("false", ""));
        Assert.That(await RefusalOf(() => UpdateAsync(asking)), Does.EndWith(Flag));

        await AllowAsync("true");
        await UpdateAsync(asking);
        Assert.That(await RefusalOf(() => AllowAsync("false")), Does.EndWith("first update or remove web"));

        var service = await UpdateAsync(Spec("false", ""));
        var old = new SwarmTask { Id = "t", ServiceId = service.Id, Spec = asking.Task, DesiredState = TaskState.Running, Status = new() { State = TaskState.Running } };
        await _swarm.Create(old);
        Assert.That(await RefusalOf(() => AllowAsync("false")), Does.EndWith("first update or remove web"), "its old task runs");

        await _swarm.Store.UpdateAsync(transaction => transaction.Remove(old), default);
        await AllowAsync("false");
        Assert.That(await RefusalOf(() => UpdateAsync(service.Spec, RollbackMode.Previous)), Does.EndWith(Flag));
    }

    [TestCase("yes", "", "must be true or false, not \"yes\"")]
    [TestCase("false", "fuse:/dev/fuse", "write /dev/host[:/dev/container][:rwm]")]
    [TestCase("false", "/dev/a:/dev/b:rx", "bad mode specified: rx")]
    [TestCase("false", "/dev/a, /dev/b:/dev/a", "two devices would be /dev/a")]
    [TestCase("true", "/dev/a:r", "leave out either :r or --privileged")]
    public async Task Wrong_values_are_refused(string privileged, string devices, string sentence) =>
        Assert.That(await RefusalOf(() => CreateAsync(Spec(privileged, devices))), Does.Contain(sentence));

    [Test]
    public async Task Labels_that_would_be_ignored_are_refused()
    {
        Assert.That(await RefusalOf(() => AllowAsync("1")), Does.Contain("must be true or false"));
        var spec = Spec("false", "");
        spec.Annotations.Labels[HostAccess.PrivilegedLabel] = "true";
        Assert.That(await RefusalOf(() => CreateAsync(spec)), Does.Contain("use --container-label"));
    }

    [Test]
    public async Task The_number_of_devices_has_a_bound()
    {
        await AllowAsync("true");
        var most = string.Join(',', Enumerable.Range(0, HostAccess.MaxDevices).Select(i => $"/dev/tty{i}"));
        await CreateAsync(Spec("false", most));
        Assert.That(await RefusalOf(() => UpdateAsync(Spec("false", most + ",/dev/a"))), Does.Contain("at most 64"));
    }

    private static ServiceSpec Spec(string privileged, string devices)
    {
        var spec = Specs.Replicated("web", 1);
        spec.Task.Container.Labels[HostAccess.PrivilegedLabel] = privileged;
        spec.Task.Container.Labels[HostAccess.DevicesLabel] = devices;
        return spec;
    }

    private Task<Service> CreateAsync(ServiceSpec spec) => _swarm.Control.CreateServiceAsync(spec, default);

    private Task<Service> UpdateAsync(ServiceSpec spec, RollbackMode rollback = RollbackMode.None)
    {
        var service = _swarm.View.Services.All.Single();
        return _swarm.Control.UpdateServiceAsync(service.Id, service.Meta.Version.Index, spec, rollback, default);
    }

    private Task<Cluster> AllowAsync(string value)
    {
        var cluster = _swarm.View.Cluster!.Clone();
        cluster.Spec.Annotations.Labels[HostAccess.PolicyLabel] = value;
        return _swarm.Control.UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, new ClusterRotation(), default);
    }
}
