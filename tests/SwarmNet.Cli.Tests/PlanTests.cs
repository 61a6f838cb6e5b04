using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Tests;

/// <summary><c>service update --dry-run</c>, and new versions of secrets.</summary>
[TestFixture]
internal sealed class PlanTests
{
    private const string Secret = """{"ID":"k1","Version":{"Index":3},"Spec":{"Name":"key","Labels":{"a":"b"}}}""";
    private const string Unchanged = """{"Steps":[{"Kind":"service","Name":"web","Action":"none"}]}""";
    private const string Refused = """{"Steps":[{"Kind":"service","Name":"web","Action":"update","Error":"no"}]}""";
    private const string Changed = """
        {"Steps":[{"Kind":"service","Name":"web","Action":"update","Changes":[
          {"Field":"TaskTemplate.ContainerSpec.Image","From":"nginx:1@sha256:aaaaaaaaaaaaaa","To":"nginx:1@sha256:bbbbbbbbbbbbbb","Restarts":true},
          {"Field":"Labels[swarmnet.a]","From":null,"To":"x\ny\u009b"},
          {"Field":"UpdateConfig.Delay","From":"1000000000","To":"90000000000"}],
          "Tasks":{"Start":1,"Replace":["web.1","web.2"],"Unplaced":1,"Reason":"no suitable node"}}]}
        """;

    [Test]
    public void A_dry_run_says_what_restarts_and_why()
    {
        using var engine = Engine(Changed);
        Assert.That(Run(engine, "service update --dry-run --env-add A=1 web").Out, Is.EqualTo("""
            ~ service web: update
                ~ Image: nginx:1 moved from aaaaaaaaaaaa to bbbbbbbbbbbb
                + Labels[swarmnet.a]: x\ny\u009b
                ~ UpdateConfig.Delay: 1s -> 1m30s
                starts 1 task
                restarts web.1, web.2 because of Image
                1 task would wait: no suitable node

            Plan: 1 to update. Tasks: 1 to start, 2 to restart, 1 left waiting.

            """));
        Assert.That(Posts(engine).Single().Body, Does.Contain("A=1"));
    }

    [Test]
    public void A_dry_run_names_the_mounts_whose_files_change_and_not_their_digests()
    {
        var change = new JsonObject
        {
            ["Field"] = "TaskTemplate.ContainerSpec.Labels[swarmnet.project-files]",
            ["From"] = new JsonObject { ["/same"] = Set('a'), ["/site.conf"] = Set('b'), ["/old"] = Set('c') }.ToJsonString(),
            ["To"] = new JsonObject { ["/same"] = Set('a'), ["/site.conf"] = Set('d'), ["/new"] = Set('c') }.ToJsonString(),
        };
        using var engine = Engine($$"""{"Steps":[{"Kind":"service","Name":"web","Action":"update","Changes":[{{change}}]}]}""");
        Assert.That(
            Run(engine, "service update --dry-run web").Out, Does.Contain("    ~ the project's files for /site.conf, /old, /new\n"));

        static string Set(char digit) => $"sha256:{new string(digit, 64)},67";
    }

    [Test]
    public void A_dry_run_does_not_show_the_digests_of_protections()
    {
        const string Change = """{"Field":"Labels[swarmnet.stack.protections]","To":"volume-policy=a3ce0b6106cd"}""";
        using var engine = Engine($$"""{"Steps":[{"Kind":"service","Name":"web","Action":"update","Changes":[{{Change}}]}]}""");
        Assert.That(Run(engine, "service update --dry-run web").Out, Does.Contain("which protections the files").And.Not.Contain("a3ce"));
    }

    [TestCase(Unchanged, 0)]
    [TestCase(Refused, 1)]
    [TestCase(Changed, 2)]
    public void Scripts_get_the_plan_and_an_exit_code(string plan, int exitCode)
    {
        using var engine = Engine(plan);
        var result = Run(engine, "service update --dry-run --format json --secret-add source=key,file=- web");
        Assert.That((result.ExitCode, Posts(engine).Single().Path), Is.EqualTo((exitCode, "/swarm/plan")));
        Assert.That(JsonNode.DeepEquals(JsonNode.Parse(result.Out), JsonNode.Parse(plan)));
    }

    [TestCase("", ExpectedResult = true)]
    [TestCase("1", ExpectedResult = false)]
    public bool A_terminal_gets_colours_unless_it_wants_none(string noColor)
    {
        using var engine = Engine(Changed);
        var cli = new Cli(terminal: true) { Environment = new Dictionary<string, string> { ["SWARM_HOST"] = engine.Host, ["NO_COLOR"] = noColor } };
        return cli.Run(engine, "service", "update", "--dry-run", "web").Out.Contains('\e', StringComparison.Ordinal);
    }

    [TestCase("", "k2 there 256")]
    [TestCase(",target=there,mode=0444", "k2 there 292")]
    [TestCase(",target=more", "k2 there 256,k2 more 292")]
    public void A_file_becomes_a_version_and_the_service_is_updated_once(string place, string references)
    {
        using var engine = Engine(Changed).On("POST /secrets/k1/update?keep=s1&version=3", """{"ID":"k2","Moves":["api"]}""")
            .On("POST /services/s1/update?registryAuthFrom=spec&version=5", "{}");
        var result = Run(engine, $"service update -d --secret-add source=key,file=-{place} web");
        Assert.That(result, Is.EqualTo(new Cli.Result(0, "web\n", "service api moves to the new version of secret key too\n")));
        var sent = JsonNode.Parse(Posts(engine)[2].Body)!["TaskTemplate"]!["ContainerSpec"]!["Secrets"]!.AsArray();
        Assert.That(string.Join(',', sent.Select(secret => $"{secret!["SecretID"]} {secret["File"]!["Name"]} {secret["File"]!["Mode"]}")), Is.EqualTo(references));
    }

    [TestCase("service update --secret-add source=key,file=- web", "service web: no")]
    [TestCase("service update --format json web", "--format is for --dry-run")]
    [TestCase("service update --dry-run --format yaml web", "unknown format")]
    [TestCase("service create --secret source=key,file=- busybox", "file= is for")]
    public void What_is_refused_stores_nothing(string line, string sentence)
    {
        using var engine = Engine(Refused);
        Assert.That(Run(engine, line).Error, Does.Contain(sentence));
        Assert.That(Posts(engine).Where(request => request.Path != "/swarm/plan"), Is.Empty);
    }

    [TestCase("-d key", "", 0, "k1\n", "secret key has this content already\n")]
    [TestCase("-d key", """{"ID":"k2","Moves":["web"]}""", 0, "k2\n", "service web moves to the new version\n")]
    [TestCase("-q key", """{"ID":"k2","Moves":["web"]}""", 1, "k2\n", "service web moves to the new version\nweb: service update paused: bad\n")]
    public void Update_keeps_the_labels_and_waits_for_the_services(string arguments, string answer, int exitCode, string output, string error)
    {
        using var engine = Engine(Unchanged).On("GET /secrets/key", Secret).On("GET /services", "[]")
            .On("POST /secrets/k1/update?version=3", answer);
        Assert.That(Run(engine, $"secret update {arguments} -"), Is.EqualTo(new Cli.Result(exitCode, output, error)));
        Assert.That(Posts(engine).Single().Body.TrimEnd(), Is.EqualTo("""{"Name":"key","Labels":{"a":"b"},"Data":"dHdv"}"""));
    }

    private static Cli.Result Run(CannedEngine engine, string line) => new Cli { Input = "two"u8.ToArray() }.Run(engine, line.Split(' '));

    private static List<CannedEngine.Request> Posts(CannedEngine engine) => [.. engine.Requests.Where(request => request.Method == "POST")];

    private static CannedEngine Engine(string plan) => new CannedEngine().On("POST /swarm/plan", plan)
        .On("GET " + new Commands.Filters().Add("name", "key").AppendTo("/secrets"), $"[{Secret}]")
        .On("GET /services/web?insertDefaults=false", """
            {"ID":"s1","Version":{"Index":5},"UpdateStatus":{"State":"paused","Message":"bad"},"Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},
              "TaskTemplate":{"ContainerSpec":{"Image":"busybox","Secrets":[{"SecretID":"k1","SecretName":"key","File":{"Name":"there","Mode":256}}]}}}}
            """);
}
