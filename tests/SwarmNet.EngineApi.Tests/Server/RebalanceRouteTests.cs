using SwarmNet.EngineApi.Tests.Access;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Two tasks of the stack shop's service web run on one of two nodes.</summary>
[TestFixture]
internal sealed class RebalanceRouteTests
{
    [TestCase("rebalance", """200 [{"ID":"s1","Name":"web","Worthwhile":true,"Moves":[{"Task":"web.2","TaskID":"t2","From":"a","To":"b"}],"Notes":[]}]""")]
    [TestCase("rebalance?service=agent&service=s2", """200 [{"ID":"s2","Name":"agent","Worthwhile":false,"Moves":[],"Notes":["not moved: it is not a replicated service"]}]""")]
    [TestCase("rebalance?service=nope", """404 {"message":"service nope not found"}""")]
    [TestCase("services/web/rebalance", "200 {}")]
    public async Task Everybody_sees_the_moves(string path, string answer)
    {
        await using var engine = await StartAsync();
        Assert.That(await (await Holder.OfAsync(engine, "read-only")).AskAsync("GET /swarmnet/" + path), Is.EqualTo(answer + "\n"));
    }

    [TestCase("operate", "", "web", """200 {"State":"running",""")]
    [TestCase("deploy", ",'Stacks':['shop']", "web", """200 {"State":"running",""")]
    [TestCase("deploy", ",'Stacks':['blog']", "web", "403")]
    [TestCase("read-only", "", "web", "403")]
    [TestCase("operate", "", "agent", "400")]
    public async Task It_is_begun_by_those_who_may_restart_the_service(string role, string more, string service, string answer)
    {
        await using var engine = await StartAsync();
        Assert.That(await (await Holder.OfAsync(engine, role, more)).AskAsync($"POST /swarmnet/services/{service}/rebalance?named=1"), Does.StartWith(answer));
        Assert.That(engine.Store.View.Services.FindByName(service)!.Rebalance?.IsNamed, Is.EqualTo(answer.StartsWith("200", StringComparison.Ordinal) ? true : null));
    }

    private static Task<TestEngine> StartAsync()
    {
        var snapshot = Managers.Snapshot("L");
        var task = new TaskSpec { Container = new() { Image = "busybox" } };
        var web = new Annotations { Name = "web", Labels = { ["com.docker.stack.namespace"] = "shop" } };
        snapshot.Nodes[0].Spec.Availability = NodeAvailability.Pause;
        snapshot.Nodes.AddRange("ab".Select(id => new Node { Id = $"{id}", Spec = new(), Status = new() { State = NodeState.Ready } }));
        snapshot.Services.Add(new Service { Id = "s1", Spec = new() { Annotations = web, Task = task, Replicated = new() { Replicas = 2 } } });
        snapshot.Services.Add(new Service { Id = "s2", Spec = new() { Annotations = new() { Name = "agent" }, Task = task, Global = new() } });
        snapshot.Tasks.AddRange(Enumerable.Range(1, 2).Select(slot => new SwarmTask
        {
            Id = $"t{slot}",
            ServiceId = "s1",
            Slot = (ulong)slot,
            NodeId = "a",
            ServiceAnnotations = web,
            Spec = task,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
        }));
        return TestEngine.StartManagerAsync(snapshot);
    }
}
