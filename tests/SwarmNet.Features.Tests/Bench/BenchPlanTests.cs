using SwarmNet.EngineApi;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Bench;

public sealed class BenchPlanTests
{
    private static readonly BenchRequest s_request = new(new BenchSettings(["rr"], 1, 3, 4), [], []);

    [TestCase(false, "a:b")]
    [TestCase(true, "a:b a:c b:c")]
    public async Task Pairs_are_made_of_active_nodes(bool all, string expected) => Assert.That(
        string.Join(' ', (await PlanAsync(s_request with { AllPairs = all })).Pairs.Select(pair => $"{pair.Client.Id}:{pair.Server.Id}")),
        Is.EqualTo(expected));

    [Test]
    public async Task Both_ways_and_all_tests_are_added_on_request()
    {
        var plan = await PlanAsync(s_request with { AllPairs = true, BothWays = true, AllTests = true });
        Assert.That(string.Join(' ', plan.Pairs.Select(pair => pair.Client.Id + pair.Server.Id)), Is.EqualTo("ab ba ac ca bc cb"));
        Assert.That(plan.Settings.Tests, Does.Contain("loaded"));
    }

    [TestCase(63)]
    [TestCase(65_508)]
    public void A_message_must_fit_the_key_and_a_datagram(int size) =>
        Assert.That((s_request.Settings with { Size = size }).FindProblem(), Does.Contain("between 64 and 65507 bytes"));

    [TestCase("a:b", "vip", "host vip")]
    [TestCase("a:b", "same-host", "loopback same-host")]
    [TestCase("a:a", null, "loopback same-host dns")]
    public async Task A_path_brings_its_baseline_and_one_node_has_only_local_paths(string pair, string? path, string expected)
    {
        var plan = await PlanAsync(s_request with { Pairs = [pair], Paths = path is null ? [] : [path] });
        Assert.That(string.Join(' ', plan.Pairs[0].Paths.Select(one => one.Name)), Is.EqualTo(expected));
    }

    [TestCase("a", "vip", 1, "CLIENT:SERVER")]
    [TestCase("a:x", "vip", 1, "node x not found")]
    [TestCase("a:drained", "vip", 1, "is not active")]
    [TestCase("a:a", "vip", 1, "need two nodes")]
    [TestCase("a:b", "wire", 1, "the paths must be among")]
    [TestCase("a:b", "vip", 31, "between 50ms and 30s")]
    [TestCase("a:b", "vip", 30, "more than 8 hours")]
    public void A_request_that_cannot_run_is_refused(string pair, string path, double seconds, string expected) => Assert.That(
        () => PlanAsync(new BenchRequest(new BenchSettings(LoadTest.OfServer, seconds, 100, 4), [pair], [path])),
        Throws.TypeOf<ApiException>().With.Message.Contains(expected));

    [TestCase(true)]
    [TestCase(false)]
    public async Task The_leader_removes_what_an_earlier_leader_left_or_has_expired(bool isInherited)
    {
        await using var fixture = new StoreFixture();
        var (reaper, now) = (new BenchReaper(), DateTimeOffset.FromUnixTimeSeconds(1000));
        var before = fixture.View;
        var spec = Specs.Replicated("swarm-bench-1-client", 1, "net");
        spec.Annotations.Labels[BenchReaper.Label] = "1060";
        spec.Task.Container.Image = BenchTask.Image;
        var annotations = new Annotations(spec.Annotations) { Name = "swarm-bench-1-plain" };
        await fixture.Create(
            new Network { Id = "net", Spec = new NetworkSpec { Annotations = annotations } },
            new Service { Id = "bench", Spec = spec },
            new Service { Id = "web", Spec = Specs.Replicated("web", 1) });
        reaper.Reset(isInherited ? fixture.View : before, now);
        if (!isInherited)
        {
            Assert.That(reaper.Plan(fixture.View, now), Is.Null);
            Assert.That(reaper.Due, Is.GreaterThan(now));
            now = now.AddSeconds(60);
        }

        while (reaper.Plan(fixture.View, now) is { } batch)
        {
            await fixture.Store.UpdateAsync(batch.Apply, CancellationToken.None);
        }

        Assert.That(fixture.View.Services.All.Single().Id, Is.EqualTo("web"));
        Assert.That(fixture.View.Networks.All, Is.Empty);
        Assert.That(reaper.Due, Is.Null);
    }

    private static async Task<BenchPlan> PlanAsync(BenchRequest request)
    {
        await using var fixture = new StoreFixture();
        Node[] nodes = [Specs.ReadyNode("drained"), Specs.ReadyNode("c"), Specs.ReadyNode("b"), Specs.ReadyNode("a")];
        nodes[0].Spec.Availability = NodeAvailability.Drain;
        Array.ForEach(nodes, node => node.Description.AnswersProbes = true);
        await fixture.Create([.. nodes]);
        return BenchPlan.Of(request, fixture.View);
    }
}
