using System.Diagnostics;

namespace SwarmNet.Cli.Tests;

/// <summary>The program under the name <c>docker</c>, and Docker's CLI plugins.</summary>
[TestFixture]
internal sealed class DockerNameTests
{
    private const string Metadata = """{"SchemaVersion":"0.1.0","Vendor":"Tests","Version":"v1.2","ShortDescription":"Says hello"}""";

    private const string ArmV6 = "%7B%22architecture%22%3A%22arm%22%2C%22os%22%3A%22linux%22%2C%22variant%22%3A%22v6%22%7D";

    private string _folder = "";

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("swarm-cli-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase("update --cpu-shares 2 web", "POST /containers/web/update")]
    [TestCase("top web", "GET /containers/web/top")]
    [TestCase("inspect --size web", "GET /containers/web/json?size=1")]
    [TestCase("swarm leave", "POST /swarm/leave")]
    [TestCase("plugin ls", "GET /plugins")]
    [TestCase("builder prune -af", "POST /build/prune?all=1")]
    [TestCase("commit --no-pause web", "POST /commit?container=web&pause=0")]
    [TestCase("pull -a localhost:5000/a", "POST /images/create?fromImage=localhost%3A5000%2Fa&tag=")]
    [TestCase("history --platform linux/arm/v6 a", "GET /images/a/history?platform=" + ArmV6)]
    [TestCase("image inspect --platform linux/arm/v6 a", "GET /images/a/json?platform=" + ArmV6)]
    [TestCase("save --platform linux/arm/v6 a", "GET /images/get?names=a&platform=" + ArmV6)]
    [TestCase("load --platform linux/arm/v6", "POST /images/load?quiet=1&platform=" + ArmV6)]
    [TestCase("rmi --platform linux/arm/v6 a", "DELETE /images/a?force=0&noprune=0&platforms=" + ArmV6)]
    [TestCase("-l error rm web", "DELETE /containers/web")]
    public void A_command_has_Dockers_meaning(string command, string request)
    {
        using var engine = new CannedEngine("1.50").On(request, "{}");
        var result = Docker(engine, command.Split(' '));
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((0, "")));
        Assert.That(engine.Requests.Select(sent => $"{sent.Method} {sent.Path}"), Has.Member(request));
    }

    [TestCase("stack", "deploy", "detach")]
    [TestCase("stack", "deploy", "reset-scale")]
    [TestCase("stack", "rm", "detach")]
    [TestCase("node", "update", "detach")]
    public void A_switch_is_on_by_default_only_under_the_name_docker(string group, string command, string flag) => Assert.That(
        new[] { DockerCli.Root, HostCli.Root }.Select(root => root.Find(group)!.Find(command)!.DeclareFlags().IsSet(flag)),
        Is.EqualTo(new[] { true, false }));

    [Test]
    public void A_stack_file_gets_no_variables_from_dot_env()
    {
        var file = Path.Combine(_folder, "stack.yml");
        File.WriteAllText(file, "services:\n  web:\n    image: web:${TAG:-stable}\n");
        File.WriteAllText(Path.Combine(_folder, ".env"), "TAG=dev\n");
        Assert.That(Docker(null, "stack", "config", "-c", file).Out, Does.Contain("web:stable"));
        Assert.That(new Cli("swarm").Run(null, "stack", "config", "-c", file).Out, Does.Contain("web:dev"));
    }

    [Test]
    public void A_platform_is_refused_where_the_engine_would_ignore_it()
    {
        using var engine = new CannedEngine("1.41");
        Assert.That(Docker(engine, "rmi", "--platform", "linux/arm64", "a").Error, Does.Contain("requires API version 1.50"));
    }

    [Test]
    public void The_default_platform_comes_from_the_environment()
    {
        using var engine = new CannedEngine().On("POST /images/create?fromImage=a&platform=arm64&tag=1", "{}");
        var variables = new Dictionary<string, string> { ["DOCKER_HOST"] = engine.Host, ["DOCKER_DEFAULT_PLATFORM"] = "arm64" };
        Assert.That(new Cli { IsDocker = true, Environment = variables }.Run(null, "pull", "a:1").ExitCode, Is.Zero);
    }

    [TestCase("leave", "docker swarm leave")]
    [TestCase("why", "swarm why")]
    public void A_command_that_Docker_lacks_is_refused_with_the_one_to_use(string command, string meant)
    {
        var result = Docker(null, command);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.StartWith($"docker: unknown command: docker {command}\n").And.Contain($"'{meant}'"));
    }

    [Test]
    public void Init_is_left_to_a_plugin_and_no_name_is_taken_twice()
    {
        Assert.That(DockerCli.Root.Find("init"), Is.Null);
        Assert.That(DockerCli.Root.Commands.Select(command => command.Name), Is.Unique);
    }

    [Test]
    public void The_client_version_is_Dockers_and_ours_is_the_platform()
    {
        using var engine = new CannedEngine().On("GET /version", "{}");
        Assert.That(Docker(null, "--version").Out, Does.Match(@"^Docker version 28\.2\.0, build \w+\n$"));
        Assert.That(
            Docker(engine, "version", "-f", "{{.Client.Version}} {{.Client.Platform.Name}}").Out, Does.StartWith("28.2.0 SwarmNet "));
    }

    [Test]
    public void System_prune_asks_once_and_keeps_what_the_settings_protect()
    {
        File.WriteAllText(Path.Combine(_folder, "config.json"), """{"pruneFilters":["label!=keep"]}""");
        const string Keep = "%22label%21%22%3A%7B%22keep%22%3Atrue%7D%7D";
        using var engine = new CannedEngine()
            .On($"POST /containers/prune?filters=%7B{Keep}", """{"ContainersDeleted":["c"],"SpaceReclaimed":1}""")
            .On($"POST /networks/prune?filters=%7B{Keep}", """{"NetworksDeleted":["n"]}""")
            .On($"POST /images/prune?filters=%7B%22dangling%22%3A%7B%22false%22%3Atrue%7D%2C{Keep}", """{"SpaceReclaimed":2}""")
            .On($"POST /build/prune?all=1&filters=%7B{Keep}", """{"SpaceReclaimed":4}""");

        Assert.That(Docker(engine, "system", "prune").Error, Is.EqualTo("system prune has been cancelled\n"));
        Assert.That(Docker(engine, "system", "prune", "-f", "--volumes", "--filter", "until=1h").Error, Does.Contain("not supported"));
        Assert.That(engine.Requests, Is.Empty);
        Assert.That(
            Docker(engine, "system", "prune", "-af"),
            Is.EqualTo(new Cli.Result(0, "Deleted Containers:\nc\n\nDeleted Networks:\nn\n\nTotal reclaimed space: 7B\n", "")));
    }

    [Test]
    public void Help_and_info_list_plugins_and_extra_folders_come_first()
    {
        var first = AddPlugin("extra", "hello", Metadata);
        AddPlugin("cli-plugins", "hello", "not JSON");
        File.WriteAllText(Path.Combine(_folder, "config.json"), $$"""{"cliPluginsExtraDirs":["{{_folder}}/extra"]}""");
        using var engine = new CannedEngine().On("GET /info", "{}");

        Assert.That(Docker(null, "--help").Out, Does.Match(@"hello\* +Says hello"));
        Assert.That(Docker(engine, "info").Out, Does.Contain($"  hello: Says hello (Tests)\n    Version:  v1.2\n    Path:     {first}\n"));
        Assert.That(
            Docker(engine, "info", "-f", "{{range .ClientInfo.Plugins}}{{.Name}}={{.Version}} {{end}}").Out, Does.Contain("hello=v1.2 "));
    }

    [TestCase("not JSON", "failed to fetch metadata")]
    [TestCase("""{"SchemaVersion":"2.0.0","Vendor":"Tests"}""", "SchemaVersion")]
    [TestCase("""{"SchemaVersion":"0.1.0"}""", "vendor")]
    public void A_broken_plugin_is_named(string metadata, string reason)
    {
        var path = AddPlugin("cli-plugins", "hello", metadata);
        Assert.That(Docker(null, "hello").Error, Does.StartWith($"the plugin {path} is not valid: ").And.Contain(reason));
    }

    [Test]
    public async Task A_link_named_docker_runs_a_plugin_with_its_arguments_environment_and_exit_code()
    {
        AddPlugin("cli-plugins", "hello", Metadata);
        var docker = File.CreateSymbolicLink(Path.Combine(_folder, "docker"), Path.Combine(AppContext.BaseDirectory, "swarm")).FullName;
        using var process = Process.Start(new ProcessStartInfo(docker, ["--config", _folder, "hello", "--help", "a b"])
        {
            RedirectStandardOutput = true,
            Environment = { ["DOCKER_HOST"] = "192.0.2.1:2375", ["SWARM_HOST"] = "unix:///other.sock" },
        })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.That((process.ExitCode, output), Is.EqualTo((7, $"{docker}|tcp://192.0.2.1:2375|--config|{_folder}|hello|--help|a b|")));
    }

    private string AddPlugin(string folder, string name, string metadata)
    {
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, folder)).FullName, $"docker-{name}");

        // Another process writes it: a child that this one forks meanwhile would keep the file busy.
        using var writer = Process.Start("sh", ["-c", """printf %s "$1" >"$0" && chmod +x "$0" """, path, $$"""
            #!/bin/sh
            [ "$1" != docker-cli-plugin-metadata ] || exec echo '{{metadata}}'
            printf '%s|' "$DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND" "$DOCKER_HOST" "$@"
            exit 7
            """]);
        writer.WaitForExit();
        return path;
    }

    private Cli.Result Docker(CannedEngine? engine, params string[] args) =>
        new Cli { IsDocker = true }.Run(engine, ["--config", _folder, .. args]);
}
