using Google.Protobuf;
using SwarmNet.Features.Files;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using static SwarmNet.Manager.Tests.Control.ControlFixture;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Tests.Files;

[TestFixture("secret")]
[TestFixture("config")]
public sealed class FileVersionTests(string kind)
{
    private SimCluster _cluster = null!;
    private ControlApi _control = null!;
    private StoredFile _first = null!;

    [SetUp]
    public async Task SetUp()
    {
        _cluster = new SimCluster(1);
        _cluster.AddNode("n1");
        _control = new ControlApi(_cluster.Store);
        _first = await CreateAsync("key", "one");
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public async Task New_data_takes_the_name_and_its_users_roll_to_it_but_for_kept_ones_and_jobs()
    {
        var (web, kept, job) = (Use(Specs.Replicated("web", 2)), Use(Specs.Replicated("kept", 1)), Use(Specs.Job("job", 1, 1)));
        Rest();
        var run = _cluster.View.TasksOfService(job).Single();
        var second = await UpdateAsync("key", "two", kept);
        Rest();

        Assert.That((Find("key")!.Id, Find("key")!.Data.ToStringUtf8()), Is.EqualTo((second.Id, "two")));
        Assert.That((Find("key.v1")!.Id, Find("key.v1")!.Data.ToStringUtf8()), Is.EqualTo((_first.Id, "one")));
        Assert.That(Find("key.v1")!.Annotations.Labels.Select(label => $"{label.Key}={label.Value}"), Is.EquivalentTo(["a=b", "swarmnet.version-of=key", "swarmnet.version=1"]));
        Assert.That(InTasks(web), Is.EqualTo([second.Id, second.Id]));
        Assert.That(InTasks(kept), Is.EqualTo([_first.Id]));
        Assert.That(_cluster.View.TasksOfService(job), Is.EqualTo([run]));
        Assert.That(StoredFile.IdsIn(Service(job).Spec.Task), Is.EqualTo([second.Id]));

        await SendAgainAsync(kept);
        await SendAgainAsync(web, RollbackMode.Previous);
        Rest();
        Assert.That(InTasks(web), Is.EqualTo([_first.Id, _first.Id]));
        Assert.That((await UpdateAsync("key", "two")).Id, Is.EqualTo(second.Id));
        Assert.That((await UpdateAsync("key", "three")).Moving, Is.EquivalentTo([web, kept, job]));
    }

    [TestCase(0)]
    [TestCase(1)]
    public async Task A_bad_version_is_rolled_back_though_a_stock_deploy_updates_the_service_after_it(int secondsBetween)
    {
        var other = await CreateAsync("other", "one");
        var spec = Specs.Replicated("web", 1);
        spec.Update = new UpdateConfig { FailureAction = UpdateConfig.Types.FailureAction.Rollback };
        Refer(spec, other);
        var web = Use(spec);
        Rest();

        var bad = await UpdateAsync("key", "bad");
        await UpdateAsync("other", "two");
        _cluster.Advance(TimeSpan.FromSeconds(secondsBetween));
        await SendAgainAsync(web);
        _cluster.Nodes[0].Fails = task => StoredFile.IdsIn(task.Spec).Contains(bad.Id);
        Rest();

        Assert.That(Service(web).UpdateStatus?.State, Is.EqualTo(State.UpdateRollbackCompleted));
        Assert.That(InTasks(web), Is.EqualTo([other.Id, _first.Id]));
    }

    [Test]
    public async Task A_version_stays_for_a_rollback_then_for_its_tasks_then_for_a_while()
    {
        var forged = Wanted("mine.v1", "x");
        forged.Annotations.Labels["swarmnet.version-of"] = "mine";
        await _control.CreateFileAsync(forged, default);
        var web = Use(Specs.Replicated("web", 1));
        Rest();
        await UpdateAsync("key", "two");
        Rest();
        Assert.That(
            await RefusalOf(() => kind == "secret" ? _control.RemoveSecretAsync(_first.Id, default) : _control.RemoveConfigAsync(_first.Id, default)),
            Does.Contain("'key.v1' is needed to roll back web"));
        Assert.That(await RefusalOf(() => UpdateAsync("key.v1", "x")), Does.EndWith("update 'key' instead"));

        _cluster.Nodes[0].Speed = 0;
        _cluster.RemoveService(web);
        await UpdateAsync("key", "three");
        _cluster.Advance(FileReconciler.Grace / 2);
        Assert.That(Names(), Does.Contain("key.v1"));
        Rest();
        Assert.That(Names(), Is.EquivalentTo(["key", "key.v2", "mine.v1"]));
        _cluster.Nodes[0].Speed = 1;
        Rest();
        Assert.That(Names(), Is.EquivalentTo(["key", "mine.v1"]));
    }

    [Test]
    public async Task More_services_than_fit_one_entry_all_move([Values] bool leaderDies)
    {
        for (var i = 0; i < 210; i++)
        {
            var spec = Specs.Replicated($"s{i}", 0);
            spec.Task.Container.Env.Add("A=" + new string('x', i < 3 ? 500_000 : 1));
            Use(spec);
        }

        if (leaderDies)
        {
            _cluster.Commit(t => FileVersions.Supersede(t, _first, Wanted("key", "two").With("second"), new HashSet<string>()));
            _cluster.Elect();
            _cluster.Advance(TimeSpan.Zero);
        }
        else
        {
            await UpdateAsync("key", "two");
        }

        Assert.That(_cluster.View.Services.All.SelectMany(service => StoredFile.IdsIn(service.Spec.Task)), Is.All.EqualTo(Find("key")!.Id).And.All.Not.EqualTo(_first.Id));
        Assert.That(Find("key")!.Moving, Is.Empty);
    }

    [Test]
    public async Task The_longest_name_and_the_largest_data_have_versions_too()
    {
        var (name, size) = (new string('n', 64), kind == "secret" ? 511_999 : 1_023_999);
        await CreateAsync(name, new string('1', size));
        await CreateAsync(name[..61] + ".v1", "taken");
        Assert.That(await RefusalOf(() => UpdateAsync(name, new string('2', size + 1))), Does.Contain("data must be"));
        await UpdateAsync(name, new string('2', size));
        Assert.That(Find(name[..59] + ".v1-2")!.Data.ToStringUtf8(), Is.EqualTo(new string('1', size)));
    }

    [Test]
    public async Task A_service_that_could_not_move_refuses_the_whole()
    {
        var spec = Specs.Replicated("web", 0).Publish(new PortConfig { Name = new string('p', 450_000), TargetPort = 80 });
        Use(spec);
        _cluster.Advance(TimeSpan.Zero);
        Assert.That(await RefusalOf(() => UpdateAsync("key", "two")), Does.Contain("service web is too large"));
        Assert.That(Names(), Is.EqualTo(["key"]));
    }

    private void Rest() => _cluster.Advance(FileReconciler.Grace * 2);

    private Service Service(string id) => _cluster.View.Services.Get(id)!;

    private StoredFile? Find(string name) => Wanted(name, "").FindByName(_cluster.View, name);

    private IEnumerable<string> Names() => StoredFile.All(_cluster.View).Select(file => file.Annotations.Name);

    private IEnumerable<string> InTasks(string id) => _cluster.Running(id).SelectMany(task => StoredFile.IdsIn(task.Spec));

    private Task<Service> SendAgainAsync(string id, RollbackMode mode = RollbackMode.None) =>
        _control.UpdateServiceAsync(id, Service(id).Meta.Version.Index, Service(id).Spec, mode, default);

    private Task<StoredFile> UpdateAsync(string name, string data, params string[] keep) => _control.UpdateFileAsync(Find(name)!.Id, Find(name)!.Index, Wanted(name, data), keep, default);

    private async Task<StoredFile> CreateAsync(string name, string data)
    {
        await _control.CreateFileAsync(Wanted(name, data), default);
        return Find(name)!;
    }

    private StoredFile Wanted(string name, string data)
    {
        var annotations = new Annotations { Name = name, Labels = { ["a"] = "b" } };
        return kind == "secret"
            ? new(new Secret { Spec = new() { Annotations = annotations, Data = ByteString.CopyFromUtf8(data) } })
            : new(new Config { Spec = new() { Annotations = annotations, Data = ByteString.CopyFromUtf8(data) } });
    }

    private string Use(ServiceSpec spec)
    {
        Refer(spec, _first);
        return _cluster.AddService(spec);
    }

    private void Refer(ServiceSpec spec, StoredFile file)
    {
        var name = file.Annotations.Name;
        if (kind == "secret")
        {
            spec.Task.Container.Secrets.Add(new SecretReference { SecretId = file.Id, SecretName = name, File = new() { Name = name } });
        }
        else
        {
            spec.Task.Container.Configs.Add(new ConfigReference { ConfigId = file.Id, ConfigName = name, File = new() { Name = name } });
        }
    }
}
