using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;
using static SwarmNet.Manager.Tests.Control.ControlFixture;

namespace SwarmNet.Manager.Tests.Control;

[TestFixture]
internal sealed class SwarmLimitsTests
{
    private ControlFixture _fixture = null!;

    private ControlApi Control => _fixture.Control;

    [SetUp]
    public Task SetUp()
    {
        _fixture = new ControlFixture();
        return _fixture.CreateBasics();
    }

    [TearDown]
    public ValueTask TearDown() => _fixture.DisposeAsync();

    [Test]
    public async Task The_tasks_of_a_service_and_of_the_swarm_are_limited()
    {
        await CreateAsync(Specs.Replicated("a", 100_000));
        Assert.That(
            await RefusalOf(() => CreateAsync(Specs.Replicated("b", 100_001))),
            Does.EndWith("InvalidArgument desc = the service asks for 100001 tasks, and the limit is 100000: lower its replicas"));
        Assert.That(await RefusalOf(() => CreateAsync(Specs.Job("b", 1, long.MaxValue))), Does.Contain("the limit is 100000"));
        await CreateAsync(Specs.Job("b", long.MaxValue, 100_000));
        var last = await CreateAsync(Specs.Replicated("c", 50_000));
        Assert.That(await RefusalOf(() => ScaleAsync(last.Id, 50_001)), Does.Contain("250001 tasks, and the limit is 250000"));
    }

    [Test]
    public async Task Many_copies_of_a_large_specification_are_refused() =>
        Assert.That(await RefusalOf(() => CreateAsync(Large(Specs.Replicated("a", 1000), 400_000))), Does.Contain("limit of 268435456"));

    [Test]
    public async Task Labels_are_limited_on_every_kind_of_object()
    {
        await _fixture.Create(Specs.ReadyNode("n1"));
        var (node, cluster) = (_fixture.View.Nodes.Get("n1")!, _fixture.View.Cluster!);
        var data = Google.Protobuf.ByteString.CopyFromUtf8("x");
        Func<Task>[] changes =
        [
            () => Control.CreateNetworkAsync(new NetworkSpec { Annotations = Labelled("a") }, default),
            () => Control.CreateSecretAsync(new SecretSpec { Annotations = Labelled("a"), Data = data }, default),
            () => Control.CreateConfigAsync(new ConfigSpec { Annotations = Labelled("a"), Data = data }, default),
            () => Control.UpdateNodeAsync("n1", node.Meta.Version.Index, new NodeSpec(node.Spec) { Annotations = Labelled("") }, default),
            () => Control.UpdateClusterAsync(
                null, cluster.Meta.Version.Index, new ClusterSpec(cluster.Spec) { Annotations = Labelled("default") }, new(), default),
        ];
        foreach (var change in changes)
        {
            Assert.That(await RefusalOf(change), Does.Contain("InvalidArgument").And.Contain("the limit is 262144"));
        }

        static Annotations Labelled(string name) => new() { Name = name, Labels = { ["long"] = new string('x', 1_900_000) } };
    }

    [TestCase(0, 1)]
    [TestCase(100_000, 0)]
    public async Task The_heartbeat_period_is_limited(long seconds, int nanos)
    {
        var cluster = _fixture.View.Cluster!.Clone();
        cluster.Spec.Dispatcher.HeartbeatPeriod = new Duration { Seconds = seconds, Nanos = nanos };
        Assert.That(
            await RefusalOf(() => Control.UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, new(), default)),
            Does.EndWith("between 100ms and 24h"));
    }

    [Test]
    public async Task A_stored_service_above_the_limits_gets_few_tasks_and_can_be_scaled_down_and_removed([Values] bool isJob)
    {
        var spec = Large(isJob ? Specs.Job("old", 100_000_000, 100_000_000) : Specs.Replicated("old", 100_000_000), 600_000);
        await _fixture.Create(new Service { Id = "old", Spec = spec, SpecVersion = new Protocol.Version() });
        var (plan, batch) = (new ServicePlan(_fixture.View, "old", Identifiers.New), new WriteBatch());
        ServiceReconciler.PlanService(_fixture.View, "old", plan, DateTimeOffset.UnixEpoch);
        plan.AddTo(batch, () => { });
        Assert.That(batch.Count, Is.EqualTo((256 << 20) / spec.CalculateSize()));

        await ScaleAsync("old", 50_000_000);
        Assert.That(await RefusalOf(() => ScaleAsync("old", 50_000_001)), Does.Contain("the limit is 100000"));
        await Control.RemoveServiceAsync("old", default);
    }

    private static ServiceSpec Large(ServiceSpec spec, int bytes)
    {
        spec.Task.Container.Env.Add($"LONG={new string('x', bytes)}");
        return spec;
    }

    private Task<Service> CreateAsync(ServiceSpec spec) => Control.CreateServiceAsync(spec, default);

    private Task<Service> ScaleAsync(string id, ulong tasks)
    {
        var service = _fixture.View.Services.Get(id)!.Clone();
        service.Spec.Replicated?.Replicas = tasks;
        service.Spec.ReplicatedJob?.TotalCompletions = tasks;
        return Control.UpdateServiceAsync(id, service.Meta.Version.Index, service.Spec, RollbackMode.None, default);
    }
}
