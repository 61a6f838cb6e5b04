using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>What a leader answers to requests that another manager passes on.</summary>
public sealed class ForwardedRequestTests
{
    [TestCase("GET", "/v1.47/services", ExpectedResult = 200)]
    [TestCase("GET", "/v1.47/swarm", ExpectedResult = 200)]
    [TestCase("POST", "/v1.47/swarm/plan", ExpectedResult = 400)]
    [TestCase("DELETE", "/v1.47/services/nothing", ExpectedResult = 404)]
    public async Task<int> The_swarm_is_everybodys(string method, string path)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var (status, body) = await ForwardAsync(engine, method, path);
        Assert.That(body, Is.Not.Empty.And.Not.Contains("page not found"));
        return status;
    }

    [TestCase("GET", "/v1.47/containers/json")]
    [TestCase("GET", "/v1.47/images/json")]
    [TestCase("POST", "/v1.47/images/load")]
    [TestCase("GET", "/v1.47/info")]
    [TestCase("POST", "/v1.47/swarm/leave")]
    [TestCase("POST", "/v1.47/swarm/restore")]
    [TestCase("POST", "/v1.47/swarm/migrate")]
    public async Task A_nodes_own_things_are_for_its_own_clients(string method, string path)
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That(await ForwardAsync(engine, method, path), Is.EqualTo((404, "{\"message\":\"page not found\"}\n")));
    }

    private static async Task<(int Status, string Body)> ForwardAsync(TestEngine engine, string method, string path)
    {
        var http = new DefaultHttpContext { Request = { Method = method, Path = path }, Response = { Body = new MemoryStream() } };
        await engine.Node.ForwardedApi!(http);
        return (http.Response.StatusCode, System.Text.Encoding.UTF8.GetString(((MemoryStream)http.Response.Body).ToArray()));
    }
}
