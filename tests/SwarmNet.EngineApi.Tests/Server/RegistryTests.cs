using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Engine.Tests.Registry;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>What clients ask of registries through the engine, with Debian's registry and Docker's own command.</summary>
[Category("Kernel")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal sealed class RegistryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestRegistry _registry;
    private readonly ImageStore _store;

    public RegistryTests()
    {
        _registry = new TestRegistry(_folder);
        _store = new ImageStore(_folder["state"]);
    }

    public void Dispose()
    {
        _store.Dispose();
        _registry.Dispose();
        _folder.Dispose();
    }

    [Test]
    [Category("Peers")]
    public async Task The_stock_command_pulls_and_sees_what_came()
    {
        await using var engine = await StartAsync();
        var digest = await new TestImage().File("hello", "1").File("hello", "2").PushAsync(_registry, "app", "1");
        var said = await DockerCommand.RunAsync(engine, null, "pull", _registry.Name("app:1"));
        Assert.That(said, Does.Contain("1: Pulling from app\n").And.Contain(": Pull complete\n").And.Contain($"Digest: {digest}\nStatus: Downloaded newer image for {_registry.Name("app:1")}\n"));
        Assert.That(await DockerCommand.RunAsync(engine, null, "images", "--digests"), Does.Contain(digest));
    }

    [Test]
    [Category("Peers")]
    public async Task The_stock_command_pushes()
    {
        await using var engine = await StartAsync();
        var (name, copy) = (_registry.Name("app"), _registry.Name("new/copy"));
        await _store.ImportAsync(new MemoryStream(new TarBuilder().File("hello", "1").ToArray()), name, "1", [], null, default);
        var layer = _store.List()[0].Config.RootFs.DiffIds[0][7..19];
        var said = await DockerCommand.RunAsync(engine, null, "push", name + ":1");
        var digest = _store.List()[0].RepoDigests[0].Split('@')[1];
        var size = new FileInfo(_registry.PathOf(digest)).Length;
        Assert.That(said, Is.EqualTo($"The push refers to repository [{name}]\n{layer}: Preparing\n{layer}: Pushed\n1: digest: {digest} size: {size}\n"));

        await DockerCommand.RunAsync(engine, null, "tag", name + ":1", copy + ":1");
        await DockerCommand.RunAsync(engine, null, "tag", name + ":1", copy + ":2");
        Assert.That(await DockerCommand.RunAsync(engine, null, "push", "-a", copy), Is.EqualTo(
            $"The push refers to repository [{copy}]\n{layer}: Preparing\n{layer}: Mounted from app\n1: digest: {digest} size: {size}\n"
            + $"{layer}: Preparing\n{layer}: Layer already exists\n2: digest: {digest} size: {size}\n"));
        Assert.That(await DockerCommand.RunAsync(engine, null, "push", "-q", copy + ":1"), Is.EqualTo(copy + ":1\n"));
    }

    /// <summary>As Docker's engine 20.10.24 answers.</summary>
    [Test]
    public async Task A_push_ends_with_what_the_registry_has_now()
    {
        await using var engine = await StartAsync();
        await _store.ImportAsync(new MemoryStream(new TarBuilder().File("hello", "1").ToArray()), _registry.Name("app"), "1", [], null, default);
        var (status, body, _) = await engine.SendAsync("POST", $"/v1.47/images/{_registry.Name("app")}/push?tag=1");
        var digest = _store.List()[0].RepoDigests[0].Split('@')[1];
        Assert.That(status, Is.EqualTo(200));
        Assert.That(body.Split("\r\n")[^2], Is.EqualTo($$$"""{"progressDetail":{},"aux":{"Tag":"1","Digest":"{{{digest}}}","Size":{{{new FileInfo(_registry.PathOf(digest)).Length}}}}}"""));

        body = (await engine.SendAsync("POST", $"/v1.47/images/{_registry.Name("app")}/push?tag=7")).Body;
        var error = $"tag does not exist: {_registry.Name("app:7")}";
        Assert.That(body, Is.EqualTo($$"""{"status":"The push refers to repository [{{_registry.Name("app")}}]"}""" + "\r\n" + $$$"""{"errorDetail":{"message":"{{{error}}}"},"error":"{{{error}}}"}""" + "\r\n"));
    }

    [Test]
    public async Task A_failure_before_the_first_message_is_a_status_and_one_after_it_a_message()
    {
        await using var engine = await StartAsync();
        var (status, body, _) = await engine.SendAsync("POST", $"/v1.47/images/create?fromImage={_registry.Name("nope")}&tag=1");
        Assert.That((status, body), Is.EqualTo((404, $$"""{"message":"manifest for {{_registry.Name("nope:1")}} not found: manifest unknown: manifest unknown"}{{'\n'}}""")));

        var image = new TestImage().File("hello", "1");
        await image.PushAsync(_registry, "app", "1");
        File.Delete(_registry.PathOf(image.Blobs[0]));
        (status, body, _) = await engine.SendAsync("POST", $"/v1.47/images/create?fromImage={_registry.Name("app:1")}");
        Assert.That(status, Is.EqualTo(200));
        var last = JsonDocument.Parse(body.TrimEnd().Split('\n')[^1]).RootElement;
        Assert.That(last.GetProperty("errorDetail").GetProperty("message").GetString(), Is.EqualTo(last.GetProperty("error").GetString()).And.Contain("404"));
        Assert.That(_store.List(), Is.Empty);
    }

    [Test]
    public async Task A_name_alone_means_all_its_tags()
    {
        await using var engine = await StartAsync();
        await new TestImage().File("hello", "1").PushAsync(_registry, "app", "1");
        await new TestImage().File("hello", "2").PushAsync(_registry, "app", "2");
        await engine.SendAsync("POST", $"/v1.47/images/create?fromImage={_registry.Name("app")}");
        Assert.That(_store.List().SelectMany(image => image.RepoTags), Is.EquivalentTo(new[] { _registry.Name("app:1"), _registry.Name("app:2") }));
    }

    [Test]
    public async Task A_name_stands_for_a_digest_and_platforms()
    {
        await using var engine = await StartAsync();
        var digest = await TestImage.PushIndexAsync(_registry, "app", "1", new TestImage { Architecture = "amd64" }.File("a", ""), new TestImage { Architecture = "arm64" }.File("a", ""));
        var answer = JsonDocument.Parse((await engine.SendAsync("GET", $"/v1.47/distribution/{_registry.Name("app:1")}/json")).Body).RootElement;
        Assert.That(answer.GetProperty("Descriptor").GetProperty("digest").GetString(), Is.EqualTo(digest));
        Assert.That(answer.GetProperty("Platforms").GetRawText(), Is.EqualTo("""[{"architecture":"amd64","os":"linux"},{"architecture":"arm64","os":"linux"}]"""));
    }

    [Test]
    [Category("Peers")]
    public async Task The_stock_command_logs_in()
    {
        await new TestImage().File("hello", "1").PushAsync(_registry, "app", "1");

        // ann:secret, by htpasswd -B.
        await File.WriteAllTextAsync(_folder["users"], "ann:$2y$05$RXpOzkNVpi.vXoceF1QTle6.F1rDMYklzDq7fvju57QWhlmn..hN.\n");
        using var guarded = new TestRegistry(_folder, $$$"""{"htpasswd": {"realm": "r", "path": "{{{_folder["users"]}}}"}}""");
        await using var engine = await StartAsync();
        var server = guarded.Name("")[..^1];
        Assert.That((await engine.SendAsync("POST", "/v1.47/auth", Login("guess"))).Status, Is.EqualTo(401));
        var (status, body, _) = await engine.SendAsync("POST", "/v1.47/auth", Login("secret"));
        Assert.That((status, body), Is.EqualTo((200, "{\"Status\":\"Login Succeeded\",\"IdentityToken\":\"\"}\n")));
        Assert.That(await DockerCommand.RunAsync(engine, null, "--config", _folder["docker"], "login", "-u", "ann", "-p", "secret", server), Does.Contain("Login Succeeded"));
        Assert.That(await DockerCommand.RunAsync(engine, null, "--config", _folder["docker"], "pull", "-q", guarded.Name("app:1")), Does.Contain(guarded.Name("app:1")));

        string Login(string password) => $$"""{"username":"ann","password":"{{password}}","serveraddress":"{{server}}"}""";
    }

    [Test]
    public async Task The_client_is_named_in_the_user_agent_of_its_own_request_only()
    {
        List<string> agents = [];
        var puller = new ImagePuller(_store, () =>
        {
            agents.Add(RegistryUserAgent.Current);
            return new RegistryOptions();
        });
        await using var engine = await TestEngine.StartAsync(null, options => options with { Images = _store, Puller = puller });
        engine.Http.DefaultRequestHeaders.TryAddWithoutValidation("User-Agent", "tool/1 (a;b)\t" + new string('x', 1000));

        await engine.SendAsync("GET", $"/v1.47/distribution/{_registry.Name("app:1")}/json");
        var client = $@" UpstreamClient(tool/1 \(a\;b\)?{new string('x', 243)})";
        Assert.That(agents.Distinct(), Is.EqualTo([RegistryUserAgent.Current + client]));

        await engine.SendAsync("GET", "/v1.47/info");
        Assert.That(agents[^1], Does.Match(@"^docker/[\d.]+ swarmnet/[\d.]+ os/linux$"));
    }

    private Task<TestEngine> StartAsync() =>
        TestEngine.StartAsync(null, options => options with { Images = _store, Puller = new ImagePuller(_store, () => new RegistryOptions()) });
}
