using System.Text;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests;

/// <summary>Which image a deployment of <c>app:1</c> asks for. The manager has image "b" under that tag, and no registry has it.</summary>
[TestFixture]
internal sealed class ImagePinTests
{
    private const string NoChange = """{"Steps":[]}""";
    private const string Able = """ "SwarmNet":{"OwnEngine":true} """;

    [TestCase("", "", Able, "app:1@b", "")]
    [TestCase("", "b", Able, "app:1@b", "")]
    [TestCase("", "c", Able, "app:1", "it is another image on node2")]
    [TestCase("", "", """ "SwarmNet":{} """, "app:1", "runs the containers of node2")]
    [TestCase("pinned", "", Able, "app:1@b", "")]
    [TestCase("pinned", "c", Able, "app:1@b", "")]
    [TestCase("pinned", "a", Able, "app:1@a", "older than the one from node2")]
    [TestCase("pinned", "", """ "SwarmNet":{} """, "app:1", "runs the containers of node2")]
    public void An_image_is_pinned_unless_that_would_change_what_works(
        string running, string onNode2, string node2, string image, string warning)
    {
        using var engine = Engine(running, onNode2, node2);
        var (result, spec) = Plan(engine);
        Assert.That(spec.Text("TaskTemplate", "ContainerSpec", "Image"), Is.EqualTo(Expand(image)));
        Assert.That(spec.At("TaskTemplate", "ContainerSpec", "Labels", "swarmnet.local-image").Exists, Is.EqualTo(image.Contains('@')));
        Assert.That(result.Error, warning.Length == 0 ? Is.Empty : Does.Contain(warning));
    }

    [TestCase("b", false, "app:1", "")]
    [TestCase("b", true, "app:1@b", "b")]
    [TestCase("a", false, "app:1@b", "a")]
    public void A_service_of_an_earlier_release_is_pinned_only_when_it_restarts_anyway(
        string runs, bool changes, string image, string replaced)
    {
        using var engine = Engine("tag", plan: !changes ? NoChange
            : """{"Steps":[{"Kind":"service","Name":"shop_a","Action":"update","Tasks":{"Replace":["shop_a.1"]}}]}""");
        engine.On(
            "GET " + new Filters().Add("label", "com.docker.swarm.service.name=shop_a")
                .AppendTo("/swarmnet/cluster/containers", ("all", "1")),
            $$"""{"Items":[{"State":"running","NodeID":"n2","ImageID":"{{Id(runs)}}"},{"State":"exited","ImageID":"{{Id("c")}}"}]}""");
        engine.On($"GET /swarmnet/nodes/n2/api/images/{Id(runs)}/json", $$"""{"Id":"{{Id(runs)}}","Size":7}""");
        var spec = Plan(engine).Spec;
        Assert.That(spec.Text("TaskTemplate", "ContainerSpec", "Image"), Is.EqualTo(Expand(image)));
        Assert.That(spec.Text("Labels", "swarmnet.replaced-image"), Is.EqualTo(replaced.Length == 0 ? "" : $"{Id(replaced)},7"));
    }

    [TestCase(""" "JobRunsAgain":true,"Warnings":["other words"] """, "app:1@b")]
    [TestCase(""" "Warnings":["the job runs again"] """, "app:1@b", Description = "The leader is of 17ea176a or earlier.")]
    [TestCase(""" "Warnings":["other words"] """, "app:1")]
    public void A_job_of_an_earlier_release_is_pinned_only_when_it_runs_again(string members, string image)
    {
        using var engine = Engine("tag", plan: $$"""{"Steps":[{"Kind":"service","Name":"shop_a","Action":"update",{{members}}}]}""");
        engine.On(
            "GET " + new Filters().Add("label", "com.docker.swarm.service.name=shop_a")
                .AppendTo("/swarmnet/cluster/containers", ("all", "1")),
            $$"""{"Items":[{"State":"running","NodeID":"n2","ImageID":"{{Id("b")}}"}]}""");
        engine.On($"GET /swarmnet/nodes/n2/api/images/{Id("b")}/json", $$"""{"Id":"{{Id("b")}}","Size":7}""");
        Assert.That(Plan(engine).Spec.Text("TaskTemplate", "ContainerSpec", "Image"), Is.EqualTo(Expand(image)));
    }

    [Test]
    public void Nodes_of_another_architecture_are_named_and_avoided()
    {
        using var engine = Engine("", architecture: "aarch64");
        var (result, spec) = Plan(engine);
        Assert.That(result.Error, Does.StartWith("warning: image app:1 is for amd64, so it will not run on node2."));
        Assert.That(spec.Items("TaskTemplate", "Placement", "Platforms").Single().Text("Architecture"), Is.EqualTo("amd64"));
    }

    [TestCase("pull access denied for app", "", false, 1)]
    [TestCase("pull access denied for app", "", true, 0)]
    [TestCase("pull access denied for app", "--resolve-image=changed", false, 0)]
    [TestCase("connection refused", "", false, 0)]
    [TestCase("connection refused", "--strict", false, 1)]
    public void A_digest_stays_while_its_registry_is_silent_but_a_refused_login_is_an_error(
        string answer, string flag, bool isDocker, int exitCode)
    {
        using var engine = Engine("digest").On("GET /distribution/app:1/json", $$"""{"message":"{{answer}}"}""", 404);
        var (result, spec) = Plan(engine, flag, isDocker);
        Assert.That(result.ExitCode, Is.EqualTo(exitCode), result.Error);
        Assert.That(spec.Text("TaskTemplate", "ContainerSpec", "Image"), Is.EqualTo(exitCode == 0 ? Expand("app:1@a") : ""));
    }

    private static string Id(string letter) => "sha256:" + new string(letter[0], 64);

    private static string Expand(string image) => image.Split('@') is [var tag, var letter] ? $"{tag}@{Id(letter)}" : image;

    private static (Cli.Result Result, Json Spec) Plan(CannedEngine engine, string flag = "", bool isDocker = false)
    {
        var result = new Cli("swarm") { IsDocker = isDocker, Input = Encoding.UTF8.GetBytes("services: {a: {image: 'app:1'}}") }
            .Run(engine, $"stack plan -c - shop {flag}".Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var sent = engine.Requests.LastOrDefault(request => request.Path == "/swarm/plan");
        return (result, sent is null ? Json.Absent : Json.Parse(sent.Body).Items("Services").Single());
    }

    private static CannedEngine Engine(
        string running, string onNode2 = "", string node2 = Able, string architecture = "x86_64", string plan = NoChange)
    {
        var container = running switch
        {
            "tag" => """{"Image":"app:1"}""",
            "digest" => $$"""{"Image":"app:1@{{Id("a")}}"}""",
            _ => $$"""{"Image":"app:1@{{Id("a")}}","Labels":{"swarmnet.local-image":"{{Id("a")}},1"} }""",
        };
        return new CannedEngine().On("GET /networks", "[]").On("POST /swarm/plan", plan)
            .On("GET /services", running.Length == 0 ? "[]" : $$"""
                [{"Spec":{"Name":"shop_a","Labels":{"com.docker.stack.namespace":"shop"},
                  "TaskTemplate":{"ContainerSpec":{{container}} } } }]
                """)
            .On("GET /images/app:1/json", $$"""
                {"Id":"{{Id("b")}}","RepoTags":["app:1"],"Size":5,"Architecture":"amd64","Created":"1970-01-01T00:00:01Z"}
                """)
            .On("GET /nodes", $$"""
                [{"Description":{"Hostname":"node1","Platform":{"Architecture":"x86_64"} },{{Able}} },
                 {"Description":{"Hostname":"node2","Platform":{"Architecture":"{{architecture}}"} },{{node2}} }]
                """)
            .On("GET " + new Filters().Add("reference", "app:1").AppendTo("/swarmnet/cluster/images"), onNode2.Length == 0 ? "{}"
                : $$"""{"Items":[{"Node":"node2","Id":"{{Id(onNode2)}}","RepoTags":["app:1"],"Created":2}]}""");
    }
}
