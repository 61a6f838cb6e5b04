using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Tests.Ui;

/// <summary>A pasted Compose file is a stranger's.</summary>
public sealed class PageDeployTests
{
    private const string Plain = "services: {web: {image: busybox}}";
    private const string Creates = """{"Steps":[{"Kind":"service","Name":"shop_web","Action":"create"}]}""";

    [TestCase("include: [/etc/passwd]", "cannot name other files")]
    [TestCase("services: {web: {image: a, env_file: /proc/self/environ}}", "cannot name other files")]
    [TestCase("services: {web: {extends: {file: /etc/passwd, service: a}}}", "cannot name other files")]
    [TestCase("services: {web: {image: a, security_opt: ['seccomp=/etc/passwd']}}", "cannot name other files")]
    [TestCase("services: {web: {image: a, configs: [c]}}\nconfigs: {c: {file: /etc/passwd}}", "cannot name other files")]
    [TestCase("services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {environment: PATH}}", "PATH")]
    [TestCase("services: {web: {image: a, volumes: ['../data:/data']}}", "an absolute source")]
    public async Task It_gets_nothing_of_the_servers_host(string file, string sentence)
    {
        await using var page = await StartAsync();

        var answer = await page.SendAsync("POST /api/plan", Body(file));

        Assert.That(answer.Status, Is.EqualTo(400));
        Assert.That(answer.Body, Does.Contain(sentence));
    }

    [Test]
    [NonParallelizable]
    public async Task Variables_are_the_pasted_ones_and_registries_get_no_credentials()
    {
        await using var page = await StartAsync();
        var (folder, before) = (Path.GetDirectoryName(page.Engine.Path)!, Environment.GetEnvironmentVariable("DOCKER_CONFIG"));
        await File.WriteAllTextAsync(Path.Combine(folder, "config.json"), """{"auths":{"docker.io":{"auth":"YTpi"}}}""");
        Environment.SetEnvironmentVariable("DOCKER_CONFIG", folder);
        try
        {
            await page.SendAsync("POST /api/plan", Body("services: {web: {image: a, environment: [DOCKER_CONFIG, 'A=$DOCKER_CONFIG', 'B=$GIVEN']}}").With("Variables", "GIVEN=yes"));
        }
        finally
        {
            Environment.SetEnvironmentVariable("DOCKER_CONFIG", before);
        }

        Assert.That(page.Engine.Requests.Single(request => request.Path == "/swarm/plan").Body, Does.Contain("B=yes").And.Not.Contain(folder));
        Assert.That(page.Engine.Requests.Single(request => request.Path == "/distribution/a:latest/json").Headers.Keys, Does.Not.Contain("X-Registry-Auth"));
    }

    [TestCase("nothing", 200)]
    [TestCase("the file", 409)]
    [TestCase("the swarm", 409)]
    public async Task Only_the_plan_that_was_shown_is_deployed(string changed, int status)
    {
        await using var page = await StartAsync();
        page.Engine.On("POST /swarm/plan", changed == "the swarm" ? Creates.Replace("create", "update", StringComparison.Ordinal) : Creates);
        var plan = Json.Parse((await page.SendAsync("POST /api/plan", Body(Plain))).Body);
        Assert.That(plan.Text("Text"), Does.Contain("+ service shop_web: create"));

        var answer = await page.SendAsync("POST /api/deploy", Body(changed == "the file" ? "services: {web: {image: other}}" : Plain).With("Plan", plan.Text("Plan")));

        Assert.That(answer.Status, Is.EqualTo(status), answer.Body);
        Assert.That(page.Engine.Requests.Count(request => request.Path.StartsWith("/services/", StringComparison.Ordinal)), Is.EqualTo(status == 200 ? 1 : 0));
    }

    [Test]
    public async Task The_file_of_a_reader_is_not_even_parsed()
    {
        await using var page = await StartAsync("read-only");

        Assert.That((await page.SendAsync("POST /api/plan", Body("{"))).Status, Is.EqualTo(403));
    }

    private static JsonObject Body(string file) => new() { ["Stack"] = "shop", ["File"] = file };

    private static async Task<ServedPage> StartAsync(string role = "admin")
    {
        var page = await ServedPage.StartAsync(role: role);
        page.Engine.On("GET /services", "[]").On("GET /networks", "[]").On("POST /swarm/plan", Creates)
            .On("GET /distribution/a:latest/json", "{}").On("GET /distribution/busybox:latest/json", "{}")
            .On("GET /distribution/other:latest/json", "{}")
            .On("POST /services/create", """{"ID":"s1"}""");
        await page.SignInAsync();
        return page;
    }
}
