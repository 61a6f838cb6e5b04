using System.Net;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Ui;

namespace SwarmNet.Cli.Tests.Ui;

public sealed class PageSessionTests
{
    [TestCase(-1, 408, 0)]
    [TestCase(60_000, 404, 1)]
    public async Task A_change_that_arrives_after_its_deadline_is_not_carried_out(int millisecondsLeft, int status, int requests)
    {
        await using var page = await ServedPage.StartAsync();
        await page.SignInAsync();
        var clock = long.Parse((await page.SendAsync("GET /api/whoami")).Headers.Split("Swarmnet-Clock: ")[1].Split('\n')[0]);

        var answer = await page.SendAsync("POST /api/scale/s1", "{\"Replicas\":2}", $"Swarmnet-Deadline: {clock + millisecondsLeft}");

        Assert.That(answer.Status, Is.EqualTo(status), answer.Body);
        Assert.That(page.Engine.Requests.Count(request => request.Path.StartsWith("/services", StringComparison.Ordinal)), Is.EqualTo(requests));
    }

    [Test]
    public async Task A_rollback_shows_what_returns_without_values_and_holds_only_for_that_version()
    {
        await using var page = await ServedPage.StartAsync();
        await page.SignInAsync();
        page.Engine.On("GET /services/s1", """
            {"ID":"s1","Version":{"Index":7},
             "Spec":{"Mode":{"Replicated":{"Replicas":3}},"TaskTemplate":{"ContainerSpec":{"Image":"web:bad","Env":["KEY=new"]}}},
             "PreviousSpec":{"Mode":{"Replicated":{"Replicas":2}},"TaskTemplate":{"ContainerSpec":{"Image":"web:bad","Env":["KEY=old"]}}}}
            """);

        var preview = System.Text.Json.Nodes.JsonNode.Parse((await page.SendAsync("GET /api/rollback/s1")).Body)!;

        Assert.That((string?)preview["Text"], Is.EqualTo("The image stays web:bad.\nThe replicas return from 3 to 2.\nThese return too: Env."));
        Assert.That((int?)preview["Version"], Is.EqualTo(7));
        Assert.That((await page.SendAsync("POST /api/rollback/s1", "{\"Version\":6}")).Status, Is.EqualTo(409));
        Assert.That(page.Engine.Requests.Where(request => request.Method == "POST"), Is.Empty);
    }

    [Test]
    public async Task A_link_works_once_and_a_wrong_guess_does_not_use_it_up()
    {
        await using var page = await ServedPage.StartAsync();
        var first = page.Link;

        Assert.That(await page.SignInAsync(""), Is.EqualTo(401));
        Assert.That(await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => page.SignInAsync(first))), Is.EquivalentTo(new[] { 200, 401, 401 }));
        Assert.That(await page.SignInAsync(), Is.EqualTo(200), "the next one");
    }

    [TestCase("{}", 401)]
    [TestCase("[]", 401)]
    [TestCase("""{"Secret":" "}""", 401)]
    [TestCase("""{"Secret":"a\r\n\r\nGET /swarm"}""", 401)]
    [TestCase("""{"Secret":"\ud800"}""", 400)]
    [TestCase("{", 400)]
    public async Task What_is_no_token_never_reaches_the_socket(string body, int status)
    {
        await using var page = await ServedPage.StartAsync(hasLogin: true);

        Assert.That((await page.SendAsync("POST /session", body)).Status, Is.EqualTo(status));
        Assert.That(page.Engine.Requests, Is.Empty);
    }

    [Test]
    public async Task Nobody_signs_in_at_an_engine_without_roles([Values] bool hasLogin)
    {
        await using var page = await ServedPage.StartAsync(hasLogin, role: null);

        Assert.That(await page.SignInAsync(hasLogin ? "token" : null), Is.EqualTo(404));
    }

    [Test]
    public async Task A_session_ends([Values("signed out", "expired", "revoked")] string how)
    {
        var time = new AlarmClock();
        await using var page = await ServedPage.StartAsync(hasLogin: true, time: time);
        page.Engine.On("GET /swarmnet/live", """{"message":"no such token"}""", 401);
        await page.SignInAsync("token");
        Assert.That((await page.SendAsync("GET /api/whoami")).Status, Is.EqualTo(200));

        await (how == "expired" ? Task.Run(time.Alarms[PageSession.Lifetime]) : page.SendAsync(how == "revoked" ? "GET /api/live" : "DELETE /api/session"));

        Assert.That((await page.SendAsync("GET /api/whoami")).Status, Is.EqualTo(401));
    }

    [Test]
    public async Task Sessions_are_bounded_and_a_token_displaces_only_its_own()
    {
        await using var page = await ServedPage.StartAsync(hasLogin: true);
        var sessions = new List<string>();
        for (var i = 0; i < PageSessions.MaxSessions; i++)
        {
            Assert.That(await page.SignInAsync($"token{i / PageSessions.MaxSessionsPerToken}"), Is.EqualTo(200));
            sessions.Add($"Swarmnet-Session: {page.Session}");
        }

        Assert.That(await page.SignInAsync("another"), Is.EqualTo(429));
        Assert.That(await page.SignInAsync("token1"), Is.EqualTo(200));
        Assert.That((await page.SendAsync("GET /api/whoami", null, sessions[0])).Status, Is.EqualTo(200));
        Assert.That((await page.SendAsync("GET /api/whoami", null, sessions[PageSessions.MaxSessionsPerToken])).Status, Is.EqualTo(401));
    }

    [Test]
    public async Task Open_calls_are_bounded_and_end_with_their_session()
    {
        using var session = new PageSession("id", null, new(EngineHost.Default, new(IPAddress.Loopback, 0), _ => { }));
        var calls = Enumerable.Range(0, PageSession.MaxCalls + 1).Select(_ => session.CallAsync((_, ended) => Task.Delay(Timeout.Infinite, ended), CancellationToken.None)).ToList();

        Assert.That(calls[^1].Exception?.Message, Does.Contain("calls open already"));
        session.Dispose();
        await Assert.ThatAsync(() => Task.WhenAll(calls[..^1]).WaitAsync(TimeSpan.FromMinutes(1)), Throws.InstanceOf<OperationCanceledException>());
    }

    [TestCase("POST /session", 1024)]
    [TestCase("POST /api/plan", PageCall.MaxBodyBytes)]
    public async Task Bodies_are_bounded(string request, int bytes)
    {
        await using var page = await ServedPage.StartAsync();
        await page.SignInAsync();

        Assert.That((await page.SendAsync(request, "{}".PadRight(bytes))).Status, Is.AnyOf(400, 401));
        Assert.That((await page.SendAsync(request, "{}".PadRight(bytes + 1), "Expect: 100-continue")).Status, Is.EqualTo(413));
    }

    /// <summary>Its timers ring when the test calls them.</summary>
    private sealed class AlarmClock : TimeProvider
    {
        public Dictionary<TimeSpan, Action> Alarms { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Alarms[dueTime] = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
