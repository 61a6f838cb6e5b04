using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Tests.Deployments;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Projects.SimProject;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>Data passes between services whose tasks stop only when a test lets them.</summary>
internal sealed class SuccessionTests
{
    private SimStack _stack = null!;
    private bool _mayStop;

    private IEnumerable<SwarmTask> Running => _stack.Swarm.View.Tasks.All.Where(task => task.Status.State == TaskState.Running);

    [SetUp]
    public void SetUp()
    {
        (_stack, _mayStop) = (new SimStack(1, usesJob: false), false);
        _stack.Swarm.Nodes.ForEach(node => node.TryEnter = (_, state) => state != TaskState.Shutdown || _mayStop);
    }

    [TearDown]
    public async Task TearDown() => await _stack.DisposeAsync();

    [TestCase("data", "data", "volume data")]
    [TestCase("data-{{.Task.Slot}}", "data-1", "volume data-1")]
    [TestCase("shop_./content", "shop_./content/db", "volume shop_.")]
    [TestCase("/srv/db/", "/srv", "/srv/db")]
    public async Task A_renamed_service_waits_for_its_predecessor_and_says_why(string before, string after, string shown)
    {
        await _stack.UpAsync(Service("db", before));
        await _stack.UpAsync(Service("store", after));
        _stack.Swarm.Elect();
        _stack.Pass(300);
        var error = $"waiting for the stop of task {Running.Single().Id} of db, which writes {shown}";
        var why = new Explainer(_stack.Swarm.View, _stack.Swarm.Now).Of(_stack.Find("store")!);
        Assert.That((_stack.Latest!.Outcome, _stack.Latest.Message), Is.EqualTo((Outcome.Running, $"store: {error}")));
        Assert.That(why.Reasons.Select(reason => reason.Text), Does.Contain($"is {error}"));
        AssertFinishes();
    }

    [Test]
    public async Task A_project_that_comes_back_waits_for_its_earlier_tasks([Values("data", "/srv")] string source, [Values] bool isGlobal)
    {
        var spec = Service("db", source);
        if (isGlobal)
        {
            spec.Global = new();
        }

        ForbidTwoWriters();
        await _stack.UpAsync(spec.Clone());
        _stack.Swarm.RemoveService(_stack.Find("db")!.Id);
        await _stack.UpAsync(spec);
        AssertFinishes();
    }

    [Test]
    public async Task A_volume_passes_between_services_that_stay([Values("", "a", "b")] string dependant, [Values] bool isStartFirst)
    {
        ForbidTwoWriters();
        await _stack.UpAsync(Shaped(Service("a", "data")), Shaped(Service("b")));
        await _stack.UpAsync([.. new[] { Service("a"), Service("b", "data") }.Select(Shaped).OrderBy(IsDependant)]);
        AssertFinishes();

        bool IsDependant(ServiceSpec spec) => spec.Annotations.Name == dependant;

        ServiceSpec Shaped(ServiceSpec spec)
        {
            if (IsDependant(spec))
            {
                spec.Annotations.Labels[ServiceDependency.Label] = dependant == "a" ? "b:started" : "a:started";
            }

            return Rolling(spec, isStartFirst);
        }
    }

    [Test]
    public async Task Two_services_exchange_their_volumes([Values] bool isStartFirst)
    {
        ForbidTwoWriters();
        await _stack.UpAsync(Rolling(Service("a", "one"), isStartFirst), Rolling(Service("b", "two"), isStartFirst));
        await _stack.UpAsync(Rolling(Service("a", "two"), isStartFirst), Rolling(Service("b", "one"), isStartFirst));
        AssertFinishes();
    }

    [Test]
    public async Task A_migration_takes_the_volume_of_the_service_that_waits_for_it()
    {
        var (migrate, web) = (Service("migrate", "data"), Service("web"));
        migrate.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        web.Annotations.Labels[ServiceDependency.Label] = "migrate:completed";
        ForbidTwoWriters();
        await _stack.UpAsync(Service("web", "data"));
        await _stack.UpAsync(migrate, web);
        AssertFinishes();
    }

    [Test]
    public async Task A_service_that_rolls_back_alone_does_not_join_its_successor()
    {
        var broken = Service("a");
        broken.Task.Container.Image = "crashing";
        broken.Update = new() { FailureAction = UpdateConfig.Types.FailureAction.Rollback };
        _mayStop = true;
        ForbidTwoWriters();
        await _stack.UpAsync(Service("a", "data"));
        await _stack.UpAsync(broken, Service("b", "data"));
        Assert.That(_stack.Latest!.Outcome, Is.EqualTo(Outcome.Failed));

        await _stack.UpAsync(Service("a", "data"));
        AssertFinishes();
    }

    [Test]
    public async Task Services_that_were_declared_together_share_and_start_first_stays()
    {
        await _stack.UpAsync(Rolling(Service("app", "data"), isStartFirst: true), Service("worker", "data"));
        var updated = Rolling(Service("app", "data", "/srv"), isStartFirst: true);
        updated.Update.Parallelism = 0;
        await _stack.UpAsync(updated);
        Assert.That(Running.Select(task => task.ServiceAnnotations.Name), Is.EquivalentTo(["app", "app", "app", "app", "worker"]));
    }

    [TestCase("data", "data2")]
    [TestCase("/srv/a", "/srv/ab")]
    [TestCase("/var/run/docker.sock", "/var/run/docker.sock")]
    public async Task Other_data_is_no_reason_to_wait(string before, string after)
    {
        await _stack.UpAsync(Service("db", before));
        await _stack.UpAsync(Service("store", after));
        Assert.That(Running.Count(), Is.EqualTo(2));
    }

    [Test]
    public async Task A_reader_and_a_service_of_a_plain_stack_do_not_wait()
    {
        var (reader, plain) = (Service("reader", "data"), Service("plain", "data"));
        reader.Task.Container.Mounts[0].Readonly = true;
        plain.Annotations.Labels.Remove(KnownLabels.ProjectGroup.Name);
        await _stack.UpAsync(Service("db", "data"));
        await _stack.UpAsync(reader, plain);
        Assert.That(Running.Count(), Is.EqualTo(3));
    }

    private static ServiceSpec Rolling(ServiceSpec spec, bool isStartFirst)
    {
        var order = isStartFirst ? UpdateConfig.Types.UpdateOrder.StartFirst : UpdateConfig.Types.UpdateOrder.StopFirst;
        spec.Replicated.Replicas = 2;
        spec.Update = new() { Parallelism = 1, Order = order };
        spec.Annotations.Labels[KnownLabels.VolumePolicy.Name] = "follow";
        return spec;
    }

    private void ForbidTwoWriters() => _stack.Swarm.AfterStep = () => Assert.That(
        Running.SelectMany(WrittenData.Of, (task, data) => (task.ServiceId, data.Path)).Distinct().Select(one => one.Path), Is.Unique);

    private void AssertFinishes()
    {
        _mayStop = true;
        _stack.Pass(60);
        Assert.That(_stack.Latest!.Outcome, Is.EqualTo(Outcome.Succeeded), $"{_stack.Latest.Message}\n{_stack.Swarm.Dump()}");
    }
}
