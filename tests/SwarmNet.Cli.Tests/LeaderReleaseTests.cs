using SwarmNet.Cli.Client;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Tests;

/// <summary>The client's one check of the leader's release.</summary>
[TestFixture]
internal sealed class LeaderReleaseTests
{
    private const string Route = "/swarmnet/whoami";
    private const string AtFloor = """ "SwarmNet":{"Version":"0.2.0","FeatureLevel":28} """;
    private const string BelowFloor = """ "SwarmNet":{"Version":"0.2.0+17ea176a","FeatureLevel":16} """;
    private const string Early = """ "Description":{"Engine":{"EngineVersion":"0.1.0"}} """;
    private const string Docker = """ "Description":{"Engine":{"EngineVersion":"28.0.1"}} """;

    [TestCase(null)]
    [TestCase("1.44")]
    public void A_daemon_that_tells_its_level_is_not_asked_for_its_nodes(string? apiVersion)
    {
        using var engine = new CannedEngine().On($"GET {Route}", "{}");
        using var client = ClientOf(engine, apiVersion);
        client.Get(Route);
        Assert.That(client.HasDockerLeader, Is.False);
        Assert.That(Paths(engine), Is.EqualTo(["/_ping", Route]));
        Assert.That(engine.Requests[^1].Headers["User-Agent"], Is.EqualTo($"Swarm-Client (linux) Swarmnet-Level/{FeatureLevel.Current}"));
    }

    [TestCase(AtFloor, false)]
    [TestCase(Docker, true)]
    [TestCase(""" "Description":{} """, false)]
    public void Another_daemon_is_asked_once_and_only_its_leader_counts(string leader, bool isDocker)
    {
        using var engine = Swarm(leader).On($"GET {Route}", "{}");
        using var client = ClientOf(engine);
        client.Get(Route);
        client.Get(Route);
        Assert.That(client.HasDockerLeader, Is.EqualTo(isDocker));
        Assert.That(Paths(engine), Is.EqualTo(["/_ping", "/nodes", Route, Route]));
    }

    [TestCase(BelowFloor, "0.2.0+17ea176a", "why")]
    [TestCase(Early, "0.1.0", "why")]
    [TestCase(BelowFloor, "0.2.0+17ea176a", "stack rollback shop")]
    [TestCase(BelowFloor, "0.2.0+17ea176a", "network update --dry-run --isolate deny net")]
    public void A_leader_below_the_floor_is_refused(string leader, string version, string line)
    {
        using var engine = Swarm(leader).On("GET /networks/net?scope=swarm&requested=true", "{}");
        var result = new Cli("swarm").Run(engine, line.Split(' '));
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((1, FeatureLevel.Refusal("the leader", version) + "\n")));
        Assert.That(Paths(engine), Has.None.StartsWith("/swarm"));
    }

    [TestCase("doctor")]
    [TestCase("version")]
    [TestCase("info")]
    [TestCase("node ls")]
    public void What_an_upgrade_needs_works_under_a_leader_below_the_floor(string line)
    {
        using var engine = Swarm(BelowFloor).On("GET /swarmnet/doctor", "{}").On("GET /version", "{}").On("GET /info", "{}");
        var result = new Cli("swarm").Run(engine, line.Split(' '));
        Assert.That(result.ExitCode, Is.Zero, result.Error);
    }

    [TestCase(403)]
    [TestCase(503)]
    public void A_daemon_that_lists_no_nodes_gives_the_error_of_the_route(int status)
    {
        using var engine = new CannedEngine { TellsLevel = false }
            .On("GET /nodes", """{"message":"no list"}""", status).On($"GET {Route}", """{"message":"its own"}""", status);
        using var client = ClientOf(engine);
        Assert.That(() => client.Get(Route), Throws.TypeOf<EngineException>().With.Message.EqualTo("its own"));
        Assert.That(() => client.Get(Route), Throws.TypeOf<EngineException>());
        Assert.That(Paths(engine), Is.EqualTo(["/_ping", "/nodes", Route, Route]));
    }

    private static CannedEngine Swarm(string leader) => new CannedEngine { TellsLevel = false }
        .On("GET /nodes", $$"""[{"ManagerStatus":{},{{BelowFloor}}},{"ManagerStatus":{"Leader":true},{{leader}}}]""");

    private static EngineClient ClientOf(CannedEngine engine, string? apiVersion = null) => new(new("unix", engine.Path, 0), apiVersion);

    private static List<string> Paths(CannedEngine engine) => [.. engine.Requests.Select(request => request.Path)];
}
