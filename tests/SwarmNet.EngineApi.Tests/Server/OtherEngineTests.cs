using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>A node whose containers another engine has, by the stock command. That one is played by a server of ours.</summary>
[TestFixture]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
[Category("Peers")]
internal sealed class OtherEngineTests : IDisposable
{
    private readonly TestLogs logs = new();
    private TestEngine? other;
    private TestEngine? engine;

    [SetUp]
    public async Task StartAsync()
    {
        Assume.That(DockerCommand.IsThere, "needs the docker command");
        other = await TestEngine.StartAsync(configure: options => options with { Containers = new FakeContainers(ContainerTests.Running) });
        engine = await TestEngine.StartRecordedAsync(options => options with { Loggers = logs, Networks = null, OtherEngine = new OtherEngine(other.Socket, "20.10", "1.41") });
    }

    [TearDown]
    public async Task StopAsync()
    {
        await (engine?.DisposeAsync() ?? default);
        await (other?.DisposeAsync() ?? default);
        Assert.That(logs.Lines, Is.Empty, "the server's warnings and errors");
    }

    [Test]
    public async Task Containers_are_the_other_engines_and_services_are_ours()
    {
        Assert.That(await DockerAsync("ps", "--format", "{{.Names}}"), Is.EqualTo("web.1.x\n"));
        Assert.That(await DockerAsync("service", "ls", "--format", "{{.Name}}"), Does.Contain("web\n"));
        Assert.That(await DockerAsync("info", "--format", "{{.Containers}} {{.Swarm.LocalNodeState}}"), Is.EqualTo("1 active\n"));
        Assert.That(await DockerAsync("version", "--format", "{{.Server.APIVersion}}"), Is.EqualTo("1.41\n"), "no newer than the other engine speaks");
    }

    [TestCase("1.52", 200)]
    [TestCase("1.53", 400)]
    public async Task The_swarm_is_answered_in_all_our_versions_whatever_the_other_engines_age(string version, int status) =>
        Assert.That((await engine!.SendAsync("GET", $"/v{version}/services")).Status, Is.EqualTo(status));

    [Test]
    public async Task What_is_typed_into_a_container_and_what_it_says_go_through() =>
        Assert.That(await DockerCommand.TryAsync(engine!, "hello\n", "exec", "-i", "web.1.x", "cat"), Is.EqualTo((3, "HELLO\nbye\n")));

    [Test]
    public async Task A_client_that_types_nothing_stays_until_the_process_ends()
    {
        var (exitCode, output) = await DockerCommand.TryAsync(engine!, null, "exec", "web.1.x", "cat");
        Assert.That((exitCode, output[^4..]), Is.EqualTo((3, "bye\n")));
    }

    [Test]
    public async Task Networks_are_of_both()
    {
        var all = (await DockerAsync("network", "ls", "--format", "{{.Name}} {{.Scope}}")).Split('\n');
        Assert.That(all, Does.Contain("bridge local").And.Contain("net1 swarm"));
        Assert.That(await DockerAsync("network", "inspect", "-f", "{{.Driver}}", "bridge", "net1"), Is.EqualTo("bridge\noverlay\n"));
        Assert.That(await DockerAsync("network", "create", "mine"), Is.EqualTo(new string('e', 64) + "\n"), "made by the other engine");
        Assert.That(await DockerAsync("network", "create", "-d", "overlay", "ours"), Is.Not.EqualTo(new string('e', 64) + "\n"), "made by us");
        Assert.That(await DockerAsync("network", "rm", "ours"), Is.EqualTo("ours\n"));
    }

    [Test]
    public async Task An_engine_that_is_away_is_named()
    {
        var socket = other!.Socket;
        await other.DisposeAsync();
        other = null;
        var (status, body, _) = await engine!.SendAsync("GET", "/v1.41/containers/json");
        Assert.That((status, body), Is.EqualTo((503, body)));
        Assert.That(body, Does.Contain($"the Docker engine does not answer at {socket}"));
        Assert.That((await engine.SendAsync("GET", "/v1.41/services")).Status, Is.EqualTo(200));
    }

    public void Dispose() => logs.Dispose();

    private Task<string> DockerAsync(params string[] arguments) => DockerCommand.RunAsync(engine!, null, arguments);
}
