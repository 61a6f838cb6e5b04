using System.Net.WebSockets;
using System.Text;
using SwarmNet.Cli.Ui;

namespace SwarmNet.Cli.Tests.Ui;

/// <summary>Other sites, other users of the host, and sessions that want more than the page asks for.</summary>
public sealed class PageAttackTests
{
    [TestCase(401, "GET /api/live", "Swarmnet-Session")]
    [TestCase(401, "GET /api/live", "Swarmnet-Session: 00000000000000000000000000000000")]
    [TestCase(403, "GET /api/live", "Host: evil.example", "Origin: http://evil.example")]
    [TestCase(403, "GET /", "Host: localhost.evil.example", "Origin")]
    [TestCase(403, "GET /api/live", "Origin: http://evil.example")]
    [TestCase(403, "POST /api/scale/s1", "Origin: http://127.0.0.1:1")]
    [TestCase(403, "POST /api/scale/s1", "Origin: null")]
    [TestCase(403, "POST /api/scale/s1", "Origin")]
    [TestCase(403, "POST /session", "Origin: http://evil.example")]
    [TestCase(403, "OPTIONS /api/deploy", "Origin: http://evil.example")]
    [TestCase(404, "GET /api/scale/s1")]
    [TestCase(404, "GET /api/terminal/t1")]
    [TestCase(404, "GET /api/swarm")]
    [TestCase(404, "GET /v1.41/secrets")]
    [TestCase(404, "GET /api/logs/container/c1")]
    [TestCase(404, "GET /../../etc/passwd")]
    [TestCase(400, "GET /api/history/..%2F..%2Fswarm")]
    [TestCase(400, "GET /api/logs/service/s1%3F")]
    public async Task Is_refused_before_the_daemon_hears_of_it(int status, string request, params string[] headers)
    {
        await using var page = await ServedPage.StartAsync();
        Assert.That(await page.SignInAsync(), Is.EqualTo(200));

        var answer = await page.SendAsync(request, null, headers);

        Assert.That(answer.Status, Is.EqualTo(status), answer.Body);
        Assert.That(answer.Headers, Does.Not.Contain("Access-Control"));
        Assert.That(page.Engine.Requests, Has.Count.EqualTo(1), "that of signing in");
    }

    [Test]
    public async Task A_WebSocket_needs_the_own_origin_and_a_session()
    {
        await using var page = await ServedPage.StartAsync();
        await Assert.ThatAsync(() => page.OpenTerminalAsync(), Throws.TypeOf<WebSocketException>().With.Message.Contains("401"));
        await page.SignInAsync();
        await Assert.ThatAsync(() => page.OpenTerminalAsync("http://127.0.0.1:1"), Throws.TypeOf<WebSocketException>().With.Message.Contains("403"));
        Assert.That(page.Engine.Requests, Has.Count.EqualTo(1));
    }

    [Test]
    public async Task Every_request_to_the_daemon_has_the_sessions_rights_and_nothing_of_the_browser([Values] bool hasLogin, [Values] bool mayWrite)
    {
        await using var page = await ServedPage.StartAsync(hasLogin, mayWrite);
        page.Engine.On("POST /containers/t1/exec", """{"Id":"e1"}""").On("POST /exec/e1/start", """{"message":"not for you"}""", 403);
        await page.SignInAsync(hasLogin ? "theirs" : null);
        string[] forged = ["Authorization: Bearer forged", "Swarmnet-Read-Only: 0", "X-Registry-Auth: forged"];
        foreach (var call in new[] { "live", "traffic", "why/node/n1", "history/s1", "logs/task/t1" })
        {
            await page.SendAsync($"GET /api/{call}?forged=1", null, forged);
        }

        await page.SendAsync("POST /api/scale/s1", """{"Replicas":1}""", forged);
        await page.SendAsync("POST /api/plan", """{"Stack":"s","File":"services: {a: {image: b}}"}""", forged);
        using var terminal = await page.OpenTerminalAsync();
        var said = new byte[100];
        Assert.That(Encoding.UTF8.GetString(said, 0, (await terminal.ReceiveAsync(said, CancellationToken.None)).Count), Is.EqualTo("not for you"));

        Assert.That(page.Engine.Requests.Select(request => request.Path), Is.SupersetOf(new[] { "/_ping", "/swarmnet/live", "/services", "/exec/e1/start" }));
        foreach (var request in page.Engine.Requests)
        {
            Assert.That(request.Headers["Authorization"], Is.EqualTo(hasLogin ? "Bearer theirs" : "Bearer own"), request.Path);
            Assert.That(request.Headers.GetValueOrDefault("Swarmnet-Read-Only"), Is.EqualTo(mayWrite ? null : "1"), request.Path);
            Assert.That(request.Headers.Values.Append(request.Path), Has.None.Contains("forged"));
        }
    }

    [Test]
    public async Task What_the_daemon_answers_is_never_a_document()
    {
        await using var page = await ServedPage.StartAsync();
        page.Engine.On("GET /swarmnet/traffic", "<script>", contentType: "text/html");
        await page.SignInAsync();

        Assert.That((await page.SendAsync("GET /api/traffic")).Headers, Does.Contain("application/json").And.Contain("nosniff"));
        Assert.That((await page.SendAsync("GET /")).Headers, Does.Contain("text/html").And.Contain("frame-ancestors 'none'").And.Contain("trusted-types 'none'").And.Not.Contain("unsafe"));
    }

    [Test]
    public async Task An_answer_that_is_read_whole_is_bounded()
    {
        await using var page = await ServedPage.StartAsync();
        page.Engine.On("GET /swarmnet/traffic", new byte[PageSession.MaxAnswerBytes + 1], 409);
        await page.SignInAsync();

        Assert.That((await page.SendAsync("GET /api/traffic")).Status, Is.EqualTo(502));
    }

    [Test]
    public async Task A_tunnel_may_have_another_port()
    {
        await using var page = await ServedPage.StartAsync();

        var answer = await page.SendAsync("POST /session", $$"""{"Secret":"{{page.Link}}"}""", "Host: localhost:9", "Origin: http://localhost:9");

        Assert.That(answer.Status, Is.EqualTo(200));
        Assert.That(answer.Headers, Does.Not.Contain("Cookie"), "other ports would get it");
    }

    [TestCase("--listen 0.0.0.0:8443", "needs --cert and --key")]
    [TestCase("--listen 8443", "an IP address with its port")]
    [TestCase("--listen 0.0.0.0:8443 --cert /nonexistent --key /nonexistent", "TLS needs /nonexistent")]
    [TestCase("--cert cert.pem", "are for --listen")]
    [TestCase("--port 65536", "up to 65535")]
    [TestCase("--write", "takes a SwarmNet manager")]
    public void Nothing_listens_when_it_cannot_be_done_safely(string flags, string sentence)
    {
        using var engine = new CannedEngine();

        var result = new Cli("swarm").Run(engine, ["ui", .. flags.Split(' ')]);

        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain(sentence));
    }
}
