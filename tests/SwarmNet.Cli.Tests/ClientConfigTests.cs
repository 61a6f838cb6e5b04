using System.Text;

namespace SwarmNet.Cli.Tests;

/// <summary>The client's <c>config.json</c>, and other files that it reads as text.</summary>
public sealed class ClientConfigTests
{
    private string _folder = "";

    [SetUp]
    public void MakeFolder() => _folder = Directory.CreateTempSubdirectory("swarmnet-config").FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase("""{"volumesFormat": "<{{.Name}}>"}""", "", "<data>\n")]
    [TestCase("\uFEFF{\"volumesFormat\": \"<{{.Name}}>\"}", "--quiet", "data\n")]
    [TestCase("""{"volumesFormat": "<{{.Name}}>"}""", "--format={{.Driver}}", "local\n")]
    [TestCase("", "", "DRIVER    VOLUME NAME\nlocal     data\n")]
    public void A_format_in_the_file_applies_unless_a_flag_chooses_the_output(string config, string flag, string expected)
    {
        using var engine = new CannedEngine().On("GET /volumes", """{"Volumes": [{"Name": "data", "Driver": "local"}]}""");
        var result = Run(engine, config, $"volume ls {flag}");
        Assert.That((result.Out, result.Error), Is.EqualTo((expected, "")));
    }

    [Test]
    public void Proxies_become_variables_that_the_command_line_does_not_set()
    {
        using var engine = new CannedEngine().On("POST /containers/create", """{"Id": "c"}""", 201);
        Run(engine, """{"proxies": {"default": {"httpProxy": "http://p:1", "noProxy": "lan"}}}""", "create -e NO_PROXY=own busybox");
        Assert.That(
            engine.Requests[^1].Body, Does.Contain("""["NO_PROXY=own","HTTP_PROXY=http://p:1","http_proxy=http://p:1","no_proxy=lan"]"""));
    }

    [Test]
    public void An_env_file_that_is_not_utf8_is_refused_with_its_line()
    {
        var file = Path.Combine(_folder, "app.env");
        File.WriteAllText(file, "A=1\nB=Zoë\n", Encoding.Latin1);
        using var engine = new CannedEngine();
        Assert.That(Run(engine, "", $"create --env-file {file} busybox").Error, Does.Contain($"{file}:2: this line is not valid UTF-8"));
    }

    private Cli.Result Run(CannedEngine engine, string config, string arguments)
    {
        File.WriteAllText(Path.Combine(_folder, "config.json"), config);
        return new Cli { Environment = new Dictionary<string, string> { ["DOCKER_CONFIG"] = _folder, ["DOCKER_HOST"] = engine.Host } }
            .Run(engine, arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }
}
