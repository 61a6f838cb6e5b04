using System.Text.Json.Nodes;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Reach;

[TestFixture]
internal sealed class NodePruneTests
{
    private static readonly Dictionary<string, string> s_node = new()
    {
        ["/containers/json?all=1"] = $$"""
            [{"Id":"{{Id('a')}}","State":"running","ImageID":"sha256:{{Id('1')}}","Mounts":[{"Name":"{{Id('d')}}"}]},
             {"Id":"{{Id('b')}}","Labels":{"com.docker.swarm.task.id":"t"},"State":"exited","ImageID":"sha256:{{Id('2')}}"},
             {"Id":"{{Id('c')}}","State":"exited","ImageID":"sha256:{{Id('3')}}","Mounts":[{"Name":"{{Id('e')}}"}]},
             {"Id":"../images/web","State":"exited"}]
            """,
        ["/images/json"] = $$"""
            [{"Id":"sha256:{{Id('1')}}"}, {"Id":"sha256:{{Id('2')}}"}, {"Id":"sha256:{{Id('3')}}","RepoTags":["<none>:<none>"]},
             {"Id":"sha256:{{Id('4')}}","RepoTags":["other:1","web:latest"]}, {"Id":"sha256:{{Id('5')}}","RepoDigests":["web@sha256:{{Id('f')}}"]},
             {"Id":"sha256:{{Id('6')}}"}, {"Id":"sha256:{{Id('7')}}","RepoTags":["web:0"]}]
            """,
        ["/volumes"] = $$"""{"Volumes":[{"Name":"data"},{"Name":"{{Id('d')}}"},{"Name":"{{Id('e')}}"}]}""",
    };

    [TestCase(false, false, false, "c3", "c3")]
    [TestCase(true, false, false, "c37e", "c37e")]
    [TestCase(true, true, false, "c37e", "")]
    [TestCase(true, false, true, "c7", "7")]
    public async Task What_is_used_or_a_rollback_needs_is_kept(bool all, bool isDryRun, bool hasStartedMeanwhile, string reported, string removed)
    {
        var snapshot = Managers.Snapshot("L");
        snapshot.Services.Add(new Service { Id = "s", Meta = snapshot.Nodes[0].Meta, Spec = Spec("docker.io/library/web"), PreviousSpec = Spec($"web:1@sha256:{Id('f')}") });
        var task = TwoNodes.TaskOf("t", 'b');
        (task.Meta, task.Spec.Container.Image) = (snapshot.Nodes[0].Meta, "666666666666");
        snapshot.Tasks.Add(task);
        await using var engine = await TestEngine.StartManagerAsync(snapshot);
        var (report, deleted) = (new List<PrunedObject>(), "");

        await new NodePrune(AskAsync, () => engine.Store.View) { TakesTagged = all, TakesVolumes = all, IsDryRun = isDryRun }.RunAsync("node", report, default);
        Assert.That((string.Concat(report.Select(item => item.ID[^1])), deleted), Is.EqualTo((reported, removed)));

        Task<JsonNode?> AskAsync(string nodeId, string method, string target, JsonNode? body, CancellationToken token, ReachLevel? reach = null)
        {
            if (method == "DELETE")
            {
                deleted += hasStartedMeanwhile && target.EndsWith('c') ? throw new ApiException(409, "it runs") : target.Split('?')[0][^1];
            }

            return Task.FromResult(method == "GET" ? JsonNode.Parse(s_node[target]) : null);
        }
    }

    [Test]
    public async Task So_is_what_a_stacks_record_or_a_held_update_can_return_to([Values] bool isRecorded)
    {
        var (snapshot, earlier) = (Managers.Snapshot("L"), Spec($"web:0@sha256:{Id('7')}"));
        var meta = snapshot.Nodes[0].Meta;
        var hold = isRecorded ? null : new UpdateHold { EarlierSpec = earlier };
        snapshot.Services.Add(new Service { Id = "s", Meta = meta, Spec = Spec("web"), Hold = hold });
        var record = new DeploymentRecord { Services = { new DeployedService { Spec = isRecorded ? earlier : Spec("web") } } };
        var name = new SecretSpec { Annotations = new() { Name = "r" } };
        snapshot.Secrets.Add(new Secret { Id = "r", Meta = meta, Spec = name, Deployment = record });
        await using var engine = await TestEngine.StartManagerAsync(snapshot);
        List<PrunedObject> report = [];
        AskNode ask = (_, _, target, _, _, _) => Task.FromResult(JsonNode.Parse(s_node[target]));

        await new NodePrune(ask, () => engine.Store.View) { TakesTagged = true, IsDryRun = true }.RunAsync("node", report, default);

        Assert.That(string.Concat(report.Select(item => item.ID[^1])), Is.EqualTo("c356"));
    }

    private static string Id(char digit) => new(digit, 64);

    private static ServiceSpec Spec(string image) => new() { Annotations = new() { Name = "web" }, Task = new() { Container = new() { Image = image } } };
}
