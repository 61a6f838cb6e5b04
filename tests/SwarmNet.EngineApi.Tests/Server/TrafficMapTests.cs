using System.Text.Json.Nodes;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

public sealed class TrafficMapTests
{
    private const string Share = """{"Age": "00:00:30", "Edges": [{"From": "outside", "To": "web", "Protocol": "tcp", "Port": 80, "Connections": 3}]}""";

    [Test]
    public async Task Shares_add_up_and_all_who_ask_within_seconds_get_the_same()
    {
        var (time, view, asked) = (new ManualTime(), await ViewAsync("a", "b", "late"), 0);
        var map = new TrafficMap((node, _, _, _, _, _) => Answer(node), time);
        var report = await map.ReadAsync(view);
        Assert.That(report.Edges, Is.EqualTo(new[] { new TrafficEdge("outside", "web", "tcp", 80, 6) }));
        Assert.That(report.At, Is.EqualTo(time.GetUtcNow().AddSeconds(-30)));
        Assert.That(await map.ReadAsync(view), Is.SameAs(report));
        time.Advance(TimeSpan.FromSeconds(11));
        await map.ReadAsync(view);
        Assert.That(asked, Is.EqualTo(6));

        Task<JsonNode?> Answer(string node)
        {
            Interlocked.Increment(ref asked);
            return Task.FromResult(JsonNode.Parse(node == "late" ? Share.Replace("web", "removed") : Share));
        }
    }

    [TestCase(Share, "null")]
    [TestCase(Share, "{}")]
    [TestCase("[{", "[null, {")]
    [TestCase("\"web\"", "null")]
    [TestCase("web", "\\ud800")]
    [TestCase("tcp", "<b>")]
    [TestCase("80", "65536")]
    [TestCase("3}", "-3}")]
    [TestCase("3}", "9223372036854775807}")]
    [TestCase("00:00:30", "9999999.00:00:00")]
    public async Task Nonsense_costs_the_share_of_its_node_only(string part, string nonsense)
    {
        var map = new TrafficMap((node, _, _, _, _, _) => Task.FromResult(JsonNode.Parse(node == "bad" ? Share.Replace(part, nonsense) : Share)), new ManualTime());
        var report = await map.ReadAsync(await ViewAsync("good", "bad"));
        Assert.That((report.Edges.Single().Connections, report.Missing.Single()), Is.EqualTo((3L, new MissingNode("bad", "its answer is no traffic map"))));
    }

    [Test]
    public async Task Nodes_that_refuse_or_are_silent_are_named()
    {
        var time = new ManualTime();
        var map = new TrafficMap((node, _, _, _, token, _) => node == "down" ? throw new ApiException(503, "is \u001bdown") : new TaskCompletionSource<JsonNode?>().Task.WaitAsync(token), time);
        var reading = map.ReadAsync(await ViewAsync("down", "silent"));
        time.Advance(TimeSpan.FromSeconds(11));
        Assert.That(string.Join("; ", (await reading).Missing.Select(node => node.Reason)), Is.EqualTo("is down; it did not answer within 10 seconds"));
    }

    private static async Task<StoreView> ViewAsync(params string[] nodes)
    {
        await using var store = new ClusterStore(TimeProvider.System);
        store.Start(new LocalProposer(store, 0));
        await store.UpdateAsync(change => change.Create(new Service { Id = "web", Spec = new() { Annotations = new() { Name = "web" } } }), CancellationToken.None);
        await store.UpdateBatchAsync(nodes, (change, id) => change.Create(new Node { Id = id, Spec = new() }), CancellationToken.None);
        return store.View;
    }
}
