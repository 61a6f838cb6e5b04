using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests.Extensions.Stopping;

[TestFixture]
internal sealed class StoppingCommandTests
{
    private const string Stopped = """{"swarmnet.stopped":"true"}""";

    [TestCase("stop", "{}", Stopped, 0)]
    [TestCase("start", Stopped, "{}", 0)]
    [TestCase("restart", "{}", "{}", 1)]
    [TestCase("restart", Stopped, "{}", 1)]
    public void Each_name_gets_one_update_that_leaves_the_scale(string command, string before, string after, int forced)
    {
        using var engine = With(With(new CannedEngine(), "web", before), "api", before);
        Assert.That(new Cli().Run(engine, "service", command, "-d", "web", "api"), Is.EqualTo(new Cli.Result(0, "web\napi\n", "")));
        var sent = engine.Requests.Where(request => request.Method == "POST").Select(request => JsonNode.Parse(request.Body)!)
            .Select(spec => (spec["Labels"]?.ToJsonString() ?? "{}", (int?)spec["TaskTemplate"]!["ForceUpdate"] ?? 0, (int)spec["Mode"]!["Replicated"]!["Replicas"]!));
        Assert.That(sent, Is.EqualTo(new[] { (after, forced, 3), (after, forced, 3) }));
    }

    [TestCase("stop -d web", Stopped, 0)]
    [TestCase("start -d web", "{}", 0)]
    [TestCase("stop -d web nothing", "{}", 1)]
    public void Nothing_is_sent_for_what_is_so_already_or_with_a_wrong_name(string line, string labels, int exitCode)
    {
        using var engine = With(new CannedEngine(), "web", labels);
        Assert.That(new Cli().Run(engine, ["service", .. line.Split(' ')]).ExitCode, Is.EqualTo(exitCode));
        Assert.That(engine.Requests.Select(request => request.Method), Has.None.EqualTo("POST"));
    }

    [Test]
    public void Stop_waits_for_the_tasks_on_nodes_that_are_up()
    {
        const string Tasks = "GET /tasks?filters=%7B%22service%22%3A%7B%22web%22%3Atrue%7D%7D";
        static string OnBoth(string state) => $$$"""[{"NodeID":"up","Status":{"State":"{{{state}}}"}},{"NodeID":"gone","Status":{"State":"running"}}]""";
        using var engine = With(With(new CannedEngine(), "web", "{}"), "web", Stopped)
            .On("GET /nodes", """[{"ID":"up","Status":{"State":"ready"}},{"ID":"gone","Status":{"State":"down"}}]""")
            .On(Tasks, OnBoth("running")).On(Tasks, OnBoth("shutdown"));
        Assert.That(new Cli().Run(engine, "service", "stop", "web"), Is.EqualTo(new Cli.Result(0, "web\nweb: stopping, tasks left: 1\nweb: stopped\n", "")));
    }

    [Test]
    public void The_list_says_that_it_is_stopped()
    {
        using var engine = new CannedEngine().On("GET /services?status=true", """[{"ID":"s","Spec":{"Mode":{"Global":{}}},"ServiceStatus":{"Standby":"stopped"}}]""");
        Assert.That(new Cli().Run(engine, "service", "ls", "--format", "{{.Replicas}}").Out, Is.EqualTo("0/0 (stopped)\n"));
    }

    [TestCase("", "true")]
    [TestCase("--reset-scale", null)]
    public void A_deploy_leaves_it_stopped(string flag, string? label)
    {
        using var engine = new CannedEngine().On("POST /swarm/plan", """{"Steps":[]}""").On("GET /networks", "[]")
            .On("GET /nodes", "[]").On("GET /swarmnet/stacks/shop/stopped", "{}")
            .On("GET /services", """[{"Spec":{"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop","swarmnet.stopped":"true"}}}]""");
        var result = new Cli { Input = "services: {web: {image: x}}"u8.ToArray() }.Run(engine, $"stack plan --resolve-image never -c - {flag} shop".Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var sent = JsonNode.Parse(engine.Requests.Single(request => request.Method == "POST").Body)!;
        Assert.That(((string?)sent["Services"]![0]!["Labels"]!["swarmnet.stopped"], result.Error.Contains("Keeping shop_web stopped", StringComparison.Ordinal)), Is.EqualTo((label, label is not null)));
    }

    private static CannedEngine With(CannedEngine engine, string name, string labels) => engine
        .On(
            $"GET /services/{name}?insertDefaults=false",
            $$$$"""{"ID":"{{{{name}}}}","Version":{"Index":5},"Spec":{"Labels":{{{{labels}}}},"Mode":{"Replicated":{"Replicas":3}},"TaskTemplate":{"ContainerSpec":{"Image":"x"}} }}""")
        .On($"POST /services/{name}/update?version=5", "{}");
}
