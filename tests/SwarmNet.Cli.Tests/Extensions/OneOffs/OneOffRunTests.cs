using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests.Extensions.OneOffs;

/// <summary>What <c>service run</c> mounts, and how its output arrives.</summary>
[TestFixture]
internal sealed class OneOffRunTests
{
    private const string JobTasks = "GET /tasks?filters=%7B%22service%22%3A%7B%22job%22%3Atrue%7D%7D";
    private const string Log = "GET /tasks/task/logs?stdout=1&stderr=1";

    [TestCase("volume", "data", "data", "stay", "node.id==first")]
    [TestCase("volume", "{{.Service.Name}}-{{ .Task.Slot }}", "shop_web-1", "stay", "node.id==first")]
    [TestCase("bind", "/srv", "/srv", "", "node.id==first")]
    [TestCase("volume", "", "", "", "")]
    public void The_command_gets_the_data_of_the_first_replica(string type, string source, string mounted, string policy, string constraint)
    {
        using var engine = Engine("admin", $$"""{"Type":"{{type}}","Source":"{{source}}","Target":"/d"}""");
        Assert.That(Run(engine, "--detach").ExitCode, Is.Zero);

        var job = Created(engine);
        Assert.That(job.Items("TaskTemplate", "ContainerSpec", "Mounts").Single().Text("Source"), Is.EqualTo(mounted));
        Assert.That(job.Text("Labels", "swarmnet.volume-policy"), Is.EqualTo(policy));
        Assert.That(string.Concat(job.Items("TaskTemplate", "Placement", "Constraints").Select(one => one.Text())), Is.EqualTo(constraint));
    }

    [Test]
    public void A_volume_whose_name_would_differ_is_refused()
    {
        using var engine = Engine("admin", """{"Type":"volume","Source":"data-{{.Service.ID}}","Target":"/d"}""");
        Assert.That(Run(engine).Error, Does.Contain("would not get the data of shop_web"));
        Assert.That(engine.Requests.Select(request => request.Method), Has.None.EqualTo("POST"));
    }

    [Test]
    public void The_output_comes_from_the_process_and_not_from_its_log()
    {
        using var engine = Engine("admin")
            .On(JobTasks, TaskIn("starting")).On(JobTasks, TaskIn("complete"))
            .On("POST /containers/task/attach?stream=1&stdin=False&stdout=True&stderr=1", Frame(1, "whole"u8), 101)
            .On("GET /containers/container/json", """{"State":{"Running":false}}""");

        Assert.That(Run(engine), Is.EqualTo(new Cli.Result(0, "whole", "")));
        Assert.That(Created(engine).Text("Labels", "swarmnet.one-off-start"), Is.EqualTo("attached"));
    }

    [TestCase(1, "text\n", 0, "")]
    [TestCase(1, "K\uFFFDse\n", 125, "it is not UTF-8")]
    [TestCase(3, "warning: incomplete log stream", 125, "its output is incomplete")]
    public void Output_that_must_come_from_the_log_is_whole_or_fails(byte stream, string text, int exitCode, string error)
    {
        using var engine = Engine("deploy").On(JobTasks, TaskIn("complete"))
            .On(Log, Frame(stream, System.Text.Encoding.UTF8.GetBytes(text)));

        var result = Run(engine);

        Assert.That(result.ExitCode, Is.EqualTo(exitCode));
        Assert.That(result.Error, Does.Contain(error));
        Assert.That(Created(engine).At("TaskTemplate", "ContainerSpec", "Labels", "com.docker.compose.oneoff").Exists);
    }

    private static Cli.Result Run(CannedEngine engine, params string[] flags) =>
        new Cli().Run(engine, ["service", "run", .. flags, "shop_web", "dump"]);

    private static Json Created(CannedEngine engine) => Json.Parse(engine.Requests.Single(one => one.Path == "/services/create").Body);

    private static byte[] Frame(byte stream, ReadOnlySpan<byte> bytes) => [stream, 0, 0, 0, 0, 0, 0, (byte)bytes.Length, .. bytes];

    private static string TaskIn(string state) => $$"""
        [{"ID":"task","NodeID":"node","DesiredState":"complete","Status":{"State":"{{state}}","ContainerStatus":{"ContainerID":"container"} } }]
        """;

    private static CannedEngine Engine(string role, string mount = "") => new CannedEngine()
        .On("GET /services/shop_web?insertDefaults=false", $$"""
            {"ID":"web","Spec":{"Name":"shop_web","Mode":{"Replicated":{} },
             "TaskTemplate":{"ContainerSpec":{"Image":"shop","Mounts":[{{mount}}]} } } }
            """)
        .On("GET /tasks?filters=%7B%22service%22%3A%7B%22web%22%3Atrue%7D%7D", """
            [{"Slot":2,"NodeID":"second","DesiredState":"running","Status":{"State":"running"}},
             {"Slot":1,"NodeID":"earlier","DesiredState":"shutdown","Status":{"State":"shutdown"}},
             {"Slot":1,"NodeID":"first","DesiredState":"running","Status":{"State":"running"}}]
            """)
        .On("GET /swarmnet/whoami", $$"""{"Role":"{{role}}"}""")
        .On("GET /nodes", """[{"SwarmNet":{"FeatureLevel":28,"OwnEngine":true}}]""")
        .On("POST /services/create", """{"ID":"job"}""")
        .On("DELETE /services/job", "");
}
