using System.Net;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Features.Live;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[CancelAfter(60_000)]
public sealed class LiveTests
{
    private const string Path = "http://docker/swarmnet/live";

    [Test]
    public async Task All_comes_once_and_then_only_what_changes(CancellationToken cancellationToken)
    {
        var time = new StandingTime();
        await using var engine = await TestEngine.StartManagerAsync(Swarm(), options => options with { Time = time });
        using var stream = new StreamReader(await engine.Http.GetStreamAsync(Path, cancellationToken));
        Assert.That(await NextAsync(), Is.EqualTo("reset n1 n2 web:2 t1 t2"));

        await ChangeAsync(change => change.Update(Replica("t1", 1, TaskState.Failed, TaskState.Shutdown, change.View)));
        Assert.That(await NextAsync(), Does.Match(@"^web:1\(.*exit 1.*\) -t1$"));
        await ChangeAsync(change => change.Create(Replica("t3", 1, TaskState.Running, TaskState.Running)));
        Assert.That(await NextAsync(), Is.EqualTo("web:2 t3"));
        await ChangeAsync(change => change.Update(Replica("t2", 2, TaskState.Running, TaskState.Shutdown, change.View)));
        Assert.That(await NextAsync(), Is.EqualTo("web:2 t2"), "it still runs");
        await ChangeAsync(change => change.Update(new Node(change.View.Nodes.Get("n2")) { Status = new() { State = NodeState.Down, Message = "silent" } }));
        Assert.That(await NextAsync(), Is.EqualTo("n2(is down: silent) web:1 -t2"), "the error of the first slot is history");

        time.Timestamp += 10 * time.TimestampFrequency;
        Assert.That(await NextAsync(), Is.EqualTo("n1 n2(is down: silent) web:1"));
        engine.Node.Status = engine.Node.Status with { Error = "leaderless" };
        Assert.That(await NextAsync(), Is.EqualTo("leaderless"));
        engine.Store.RestoreSnapshot(900, Stream.Null);
        Assert.That(await NextAsync(), Is.EqualTo("reset leaderless"));

        Task ChangeAsync(Action<StoreTransaction> change) => engine.Store.UpdateAsync(change, cancellationToken);

        async Task<string> NextAsync()
        {
            var news = JsonNode.Parse((await stream.ReadLineAsync(cancellationToken))!["data: ".Length..])!;
            Assert.That(await stream.ReadLineAsync(cancellationToken), Is.Empty);
            var rows = new[] { "Nodes", "Services", "Tasks" }.SelectMany(kind => news[kind]!.AsArray())
                .Select(row => $"{row!["ID"]}:{row["Running"]}".TrimEnd(':') + $"({row["Trouble"]})".Replace("()", "", StringComparison.Ordinal));
            string[] words = [(bool)news["Reset"]! ? "reset" : "", $"{news["Problem"]}", .. rows, .. news["Removed"]!.AsArray().Select(id => $"-{id}")];
            return string.Join(' ', words.Where(word => word.Length > 0));
        }
    }

    [Test]
    public async Task A_services_problem_does_not_hide_one_of_its_node(CancellationToken cancellationToken)
    {
        var swarm = Swarm();
        var ofService = new NodeProblem { Subject = "port 80 of service web", Text = "nothing listens", ServiceIds = { "web" } };
        swarm.Nodes[0].Description = new() { Problems = { ofService, new NodeProblem { Subject = "disk", Text = "it is full" } } };
        swarm.Nodes[1].Description = new() { Problems = { ofService } };
        await using var engine = await TestEngine.StartManagerAsync(swarm);
        using var stream = new StreamReader(await engine.Http.GetStreamAsync(Path, cancellationToken));

        var news = JsonNode.Parse((await stream.ReadLineAsync(cancellationToken))!["data: ".Length..])!;

        Assert.That(
            news["Nodes"]!.AsArray().Select(node => $"{node!["ID"]} {node["Trouble"]}"),
            Is.EquivalentTo(["n1 disk: it is full", "n2 port 80 of service web: nothing listens"]));
    }

    [Test]
    public async Task Viewers_are_bounded_and_who_leaves_makes_room(CancellationToken cancellationToken)
    {
        await using var engine = await TestEngine.StartManagerAsync(Swarm());
        var viewers = await Task.WhenAll(Enumerable.Range(0, LiveRoutes.MaxViewers).Select(_ => engine.Http.GetStreamAsync(Path, cancellationToken)));
        Assert.That(await AskAsync(), Is.EqualTo(HttpStatusCode.TooManyRequests));
        Array.ForEach(viewers, viewer => viewer.Dispose());
        while (await AskAsync() != HttpStatusCode.OK)
        {
            await Task.Delay(50, cancellationToken);
        }

        async Task<HttpStatusCode> AskAsync()
        {
            using var answer = await engine.Http.GetAsync(Path, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            return answer.StatusCode;
        }
    }

    private static StoreSnapshot Swarm() => new()
    {
        VersionIndex = 1,
        Nodes = { Enumerable.Range(1, 2).Select(n => new Node { Id = $"n{n}", Meta = new(), Spec = new(), Status = new() { State = NodeState.Ready } }) },
        Services = { new Service { Id = "web", Meta = new(), Spec = new() { Annotations = new() { Name = "web" }, Task = new() { Container = new() }, Replicated = new() { Replicas = 2 } } } },
        Tasks = { Replica("t1", 1, TaskState.Running, TaskState.Running), Replica("t2", 2, TaskState.Running, TaskState.Running), Replica("t0", 3, TaskState.Shutdown, TaskState.Shutdown) },
    };

    private static SwarmTask Replica(string id, ulong slot, TaskState state, TaskState desired, StoreView? before = null) => new()
    {
        Id = id,
        Meta = before?.Tasks.Get(id)!.Meta.Clone() ?? new(),
        ServiceId = "web",
        NodeId = $"n{slot}",
        Slot = slot,
        Spec = new() { Container = new() },
        DesiredState = desired,
        Status = new() { State = state, Err = state == TaskState.Failed ? "exit 1" : "" },
    };

    /// <summary>Timers run, and no time elapses until the test says so.</summary>
    private sealed class StandingTime : TimeProvider
    {
        public long Timestamp { get; set; }

        public override long GetTimestamp() => Timestamp;
    }
}
