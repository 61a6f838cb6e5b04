using System.Text.Json;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Values that a filter, a query or a body cannot have: refused in Docker's words (moby <c>daemon/cluster/filters.go</c> and the routers).</summary>
[TestFixture]
internal sealed class WrongValueTests
{
    [TestCase("/nodes", "role", "frob", 400, "Invalid role filter: 'frob'")]
    [TestCase("/nodes", "membership", "frob", 400, "Invalid membership filter: 'frob'")]
    [TestCase("/tasks", "desired-state", "frob", 400, "Invalid desired-state filter: 'frob'")]
    [TestCase("/configs", "names", "frob", 400, "Invalid filter 'names'")]
    [TestCase("/networks", "type", "frob", 400, "invalid filter: 'type'='frob'")]
    [TestCase("/networks", "dangling", "frob", 400, "invalid value for filter 'dangling', must be \"true\" (or \"1\"), or \"false\" (or \"0\")")]
    [TestCase("/images/json", "dangling", "frob", 400, "invalid filter 'dangling=[frob]'")]
    [TestCase("/volumes", "dangling", "frob", 400, "invalid filter 'dangling=[frob]'")]
    [TestCase("/containers/json", "is-task", "frob", 400, "invalid filter 'is-task=[frob]'")]
    [TestCase("/containers/json", "exited", "frob", 400, "invalid filter 'exited=frob': strconv.Atoi: parsing \"frob\": invalid syntax")]
    [TestCase("/containers/json", "health", "frob", 400,
        "invalid filter 'health=frob': invalid value for health (frob): must be one of none, starting, healthy, unhealthy")]
    [TestCase("/containers/json", "status", "frob", 400,
        "invalid filter 'status=frob': invalid value for state (frob): must be one of created, running, paused, restarting, removing, exited, dead")]
    public async Task In_a_filter(string path, string key, string value, int status, string refusal)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That(await RefusalAsync(engine, "GET", $"{path}?filters={{\"{key}\":[\"{value}\"]}}"), Is.EqualTo((status, refusal)));
    }

    [TestCase("GET", "/services?status=frob", "invalid value for status: frob: strconv.ParseBool: parsing \"frob\": invalid syntax")]
    [TestCase("GET", "/services/web?insertDefaults=2", "invalid value for insertDefaults: 2: strconv.ParseBool: parsing \"2\": invalid syntax")]
    [TestCase("GET", "/networks/ingress?verbose=frob", "invalid value for verbose: frob: strconv.ParseBool: parsing \"frob\": invalid syntax")]
    [TestCase("GET", "/containers/json?limit=frob", "strconv.Atoi: parsing \"frob\": invalid syntax")]
    [TestCase("POST", "/swarm/update?version=1&rotateWorkerToken=frob", "invalid value for rotateWorkerToken: frob")]
    [TestCase("POST", "/swarm/update?version=1&rotateManagerToken=frob", "invalid value for rotateManagerToken: frob")]
    [TestCase("POST", "/swarm/update?version=1&rotateManagerUnlockKey=frob", "invalid value for rotateManagerUnlockKey: frob")]
    [TestCase("POST", "/swarm/update?version=99999999999999999999",
        "invalid swarm version '99999999999999999999': strconv.ParseUint: parsing \"99999999999999999999\": value out of range")]
    [TestCase("POST", "/services/web/update?version=1&registryAuthFrom=frob", "invalid registryAuthFrom 'frob'")]
    public async Task In_a_query(string method, string path, string refusal)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That(await RefusalAsync(engine, method, path, method == "POST" ? "{}" : null), Is.EqualTo((400, refusal)));
    }

    [Test]
    public async Task A_prune_refuses_a_time_that_it_would_have_to_guess(
        [Values("containers", "networks", "images")] string kind,
        [Values("", "\"\"", "\"10:30\"", "\"1/2\"", "\"1h\",\"2h\"")] string values)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That((await RefusalAsync(engine, "POST", $"/{kind}/prune?filters={{\"until\":[{values}]}}")).Status, Is.EqualTo(400));
    }

    [Test]
    public async Task A_heartbeat_period_below_zero()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var version = engine.Store.View.Cluster!.Meta.Version.Index;
        Assert.That(
            await RefusalAsync(engine, "POST", $"/swarm/update?version={version}", "{\"Dispatcher\":{\"HeartbeatPeriod\":-1}}"),
            Is.EqualTo((400, "rpc error: code = InvalidArgument desc = heartbeat time period cannot be a negative duration")));
    }

    [TestCase("/nodes", "role", "MANAGER", 1)]
    [TestCase("/nodes", "membership", "Accepted", 3)]
    [TestCase("/nodes", "role", "", 3)]
    [TestCase("/networks", "dangling", "0", 5)]
    public async Task Words_are_taken_as_docker_takes_them(string path, string key, string value, int count)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var (_, body, _) = await engine.SendAsync("GET", $"/v1.47{path}?filters={{\"{key}\":[\"{value}\"]}}");
        using var list = JsonDocument.Parse(body);
        Assert.That(list.RootElement.GetArrayLength(), Is.EqualTo(count), body);
    }

    private static async Task<(int Status, string Message)> RefusalAsync(TestEngine engine, string method, string path, string? body = null)
    {
        var answer = await engine.SendAsync(method, "/v1.47" + path, body);
        using var refusal = JsonDocument.Parse(answer.Body);
        return (answer.Status, refusal.RootElement.GetProperty("message").GetString()!);
    }
}
