using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class WhyTests
{
    [TestCase("why", 200, "1 service in trouble")]
    [TestCase("why/shop_web", 200, "is also the name of a network")]
    [TestCase("why/shop_web?type=network", 200, """{"Type":"network","ID":"net","Name":"shop_web","Healthy":true,""")]
    [TestCase("why/shop_web.1", 200, "\"ID\":\"task2\"")]
    [TestCase("why/shop_web.1.task1", 200, "\"Lines\":[\"private\"]")]
    [TestCase("why/reaped", 200, "stopped an update")]
    [TestCase("why/task", 400, "task is ambiguous")]
    [TestCase("why/web", 404, "Did you mean \\\"shop_web")]
    [TestCase("why/db?from=shop_wbe", 404, "Did you mean \\\"shop_web")]
    [TestCase("why/web?type=volume", 400, "give task, service, node or network")]
    [TestCase("why?from=shop_web", 400, "need a name")]
    [TestCase("why/db?from=shop_web&type=node", 400, "a DNS name")]
    [TestCase("services/shop_web/history", 200, """[{"Kind":"updated","At":"1970-01-01T00:00:00Z","State":"failed","Message":"","Image":"","Replicas":0,"Changes":["Env"]}]""")]
    public async Task Things_are_found_as_people_name_them(string path, int status, string text)
    {
        await using var engine = await TestEngine.StartManagerAsync(Snapshot());
        var answer = await engine.SendAsync("GET", "/swarmnet/" + path);
        Assert.That(answer.Body, Does.Contain(text));
        Assert.That(answer.Status, Is.EqualTo(status));
    }

    [Test]
    public async Task Everything_in_the_recorded_swarm_can_be_explained()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var view = engine.Store.View;
        foreach (var id in view.Tasks.All.SelectMany(task => new[] { task.Id, task.ServiceId, task.NodeId }).Concat(view.Networks.All.Select(network => network.Id)).Distinct())
        {
            Assert.That((await engine.SendAsync("GET", "/swarmnet/why/" + id)).Body, Does.Contain("\"Summary\""));
        }
    }

    [Test]
    public async Task Failures_are_events_at_a_bounded_rate_and_only_why_shows_their_output()
    {
        await using var engine = await TestEngine.StartManagerAsync(Snapshot());
        var (events, change) = (new TroubleEvents(), new StoreEvent(StoreEventKind.Updated, new SwarmTask(), Failed(2)));
        var told = Enumerable.Range(0, 15).Select(second => events.Explain(null, change, engine.Store.View, DateTimeOffset.UnixEpoch.AddSeconds(second)))
            .Where(happened => happened is not null).Select(happened => $"{happened!.Type} {happened.Action} {string.Join(' ', happened.Attributes.Values)}").ToList();
        Assert.That(told, Has.Count.EqualTo(2).And.All.Match("^task failed shop_web.1 shop_web boom; task .* ago$"));
        Assert.That((await engine.SendAsync("GET", "/tasks")).Body, Does.Contain("boom").And.Not.Contain("private"));
    }

    private static StoreSnapshot Snapshot()
    {
        var service = new Service { Id = "svc", Spec = new() { Annotations = new() { Name = "shop_web" }, Replicated = new() { Replicas = 1 }, Task = Failed(1).Spec } };
        service.History.Add(new ServiceChange
        {
            Kind = ServiceChange.Types.Kind.Updated,
            At = new(),
            State = UpdateStatus.Types.UpdateState.UpdateRollbackStarted,
            Replicas = 0,
            Fields = { "Env" },
            Failure = new() { TaskId = "reaped0", At = new() },
        });
        var network = new Network { Id = "net", Spec = new() { Annotations = service.Spec.Annotations, DriverConfig = new() { Name = "macvlan" } } };
        return new() { VersionIndex = 1, Services = { service }, Networks = { network }, Tasks = { Failed(1), Failed(2) } };
    }

    private static SwarmTask Failed(ulong generation) => new()
    {
        Id = $"task{generation}",
        ServiceId = "svc",
        ServiceAnnotations = new() { Name = "shop_web" },
        Slot = 1,
        Spec = new() { Container = new() },
        Lineage = new() { Generation = generation },
        Status = new() { State = TaskState.Failed, Err = "boom", Details = new() { LogLines = { "private" } } },
    };
}
