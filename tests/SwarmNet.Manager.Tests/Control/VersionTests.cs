using Google.Protobuf;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using static SwarmNet.Manager.Tests.Control.ControlFixture;

namespace SwarmNet.Manager.Tests.Control;

/// <summary>Which versions a client may update from: those since the specification was last written.</summary>
[TestFixture]
public sealed class VersionTests
{
    private const string Refusal = "rpc error: code = Unknown desc = update out of sequence";
    private ControlFixture _fixture = null!;

    public enum Kind
    {
        Service,
        Rollback,
        Node,
        Cluster,
        Secret,
        Config,
    }

    [SetUp]
    public async Task SetUp()
    {
        _fixture = new ControlFixture();
        await _fixture.CreateBasics();
        await _fixture.Create(
            Specs.ReadyNode("node"),
            new Service { Id = "service", Spec = Specs.Replicated("web", 1), PreviousSpec = Specs.Replicated("web", 2) },
            new Secret { Id = "secret", Spec = new SecretSpec { Annotations = new Annotations { Name = "s" } } },
            new Config { Id = "config", Spec = new ConfigSpec { Annotations = new Annotations { Name = "c" } } });
    }

    [TearDown]
    public async Task TearDown() => await _fixture.DisposeAsync();

    [Test]
    public async Task What_the_swarm_notes_in_an_object_makes_no_version_stale([Values] Kind kind)
    {
        var read = VersionOf(_fixture.View, kind);
        await NoteAsync(kind);
        await NoteAsync(kind);
        Assert.That(VersionOf(_fixture.View, kind), Is.GreaterThan(read + 1));
        await UpdateAsync(_fixture.Control, kind, read);
        Assert.That(await RefusalOf(() => UpdateAsync(_fixture.Control, kind, read)), Is.EqualTo(Refusal));
    }

    [Test]
    public async Task Of_eight_that_update_at_once_with_one_version_one_wins([Values] Kind kind)
    {
        var read = VersionOf(_fixture.View, kind);
        await NoteAsync(kind);
        var outcomes = await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            try
            {
                await UpdateAsync(_fixture.Control, kind, read);
                return "stored";
            }
            catch (ControlException refused)
            {
                return refused.Message;
            }
        }));
        Assert.That(outcomes.CountBy(outcome => outcome), Is.EquivalentTo(new Dictionary<string, int> { ["stored"] = 1, ["update out of sequence"] = 7 }));
    }

    [Test]
    public async Task A_version_that_is_not_yet_is_refused([Values] Kind kind)
    {
        var next = VersionOf(_fixture.View, kind) + 1;
        Assert.That(await RefusalOf(() => UpdateAsync(_fixture.Control, kind, next)), Is.EqualTo(Refusal));
    }

    [Test]
    public async Task A_specification_that_the_swarm_itself_changed_makes_versions_stale()
    {
        var read = VersionOf(_fixture.View, Kind.Service);
        await _fixture.Store.UpdateAsync(
            t =>
            {
                var service = t.View.Services.Get("service")!.Clone();
                service.Spec = service.PreviousSpec;
                t.Update(service);
            },
            default);
        await NoteAsync(Kind.Service);
        Assert.That(await RefusalOf(() => UpdateAsync(_fixture.Control, Kind.Service, read)), Is.EqualTo(Refusal));
    }

    [Test]
    public async Task Another_leader_decides_alike_after_a_snapshot([Values] Kind kind)
    {
        var stale = VersionOf(_fixture.View, kind);
        var read = VersionOf(await UpdateAsync(_fixture.Control, kind, stale));
        await NoteAsync(kind);
        var buffer = new MemoryStream();
        _fixture.Store.CaptureSnapshot()(buffer);

        await using var next = new ClusterStore(TimeProvider.System);
        next.RestoreSnapshot(_fixture.View.Index, new MemoryStream(buffer.ToArray()));
        next.Start(new Continuation(next));
        var control = new ControlApi(next);
        Assert.That(await RefusalOf(() => UpdateAsync(control, kind, stale)), Is.EqualTo(Refusal));
        await UpdateAsync(control, kind, read);
    }

    private static ulong VersionOf(IMessage value) => StoreObject.Version(value);

    private static ulong VersionOf(StoreView view, Kind kind) => VersionOf(Find(view, kind));

    private static IMessage Find(StoreView view, Kind kind) => kind switch
    {
        Kind.Node => view.Nodes.Get("node")!,
        Kind.Cluster => view.Cluster!,
        Kind.Secret => view.Secrets.Get("secret")!,
        Kind.Config => view.Configs.Get("config")!,
        _ => view.Services.Get("service")!,
    };

    /// <summary>As the allocator, the dispatcher and others do: everything but the specification may change.</summary>
    private Task NoteAsync(Kind kind) => _fixture.Store.UpdateAsync(
        t =>
        {
            var value = Find(t.View, kind) switch
            {
                Service service => new Service(service) { Endpoint = new Endpoint { Spec = new EndpointSpec() } },
                Node node => new Node(node) { Status = new NodeStatus { Addr = "10.0.0.1" } },
                Cluster cluster => new Cluster(cluster) { EncryptionKeyLamportClock = cluster.EncryptionKeyLamportClock + 1 },
                Secret secret => new Secret(secret),
                Config config => (IMessage)new Config(config),
                _ => throw new ArgumentOutOfRangeException(nameof(kind)),
            };
            t.Update(value);
        },
        default);

    private static async Task<IMessage> UpdateAsync(ControlApi control, Kind kind, ulong version) => kind switch
    {
        Kind.Service => await control.UpdateServiceAsync("service", version, Specs.Replicated("web", 1), RollbackMode.None, default),
        Kind.Rollback => await control.UpdateServiceAsync("service", version, new ServiceSpec(), RollbackMode.Previous, default),
        Kind.Node => await control.UpdateNodeAsync("node", version, Specs.ReadyNode("node").Spec, default),
        Kind.Cluster => await control.UpdateClusterAsync(
            null, version, ClusterBootstrap.WithDefaults(null), new ClusterRotation(true, false, false), default),
        Kind.Secret => (await control.UpdateFileAsync("secret", version, new(new Secret { Spec = new() { Annotations = new() { Name = "s" } } }), [], default)).Value,
        _ => (await control.UpdateFileAsync("config", version, new(new Config { Spec = new() { Annotations = new() { Name = "c" } } }), [], default)).Value,
    };

    /// <summary>The log after the snapshot.</summary>
    private sealed class Continuation(ClusterStore store) : IProposer
    {
        private ulong _index = store.View.Index;

        public ValueTask<ulong> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            store.Apply(++_index, command.Span);
            return ValueTask.FromResult(_index);
        }
    }
}
