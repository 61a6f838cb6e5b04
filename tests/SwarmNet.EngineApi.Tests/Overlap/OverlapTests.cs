using System.Globalization;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Testing;
using SwarmNet.Testing.Overlap;

namespace SwarmNet.EngineApi.Tests.Overlap;

/// <summary>Requests for one container that arrive while others are under way.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class OverlapTests : EmbeddedRuntime
{
    // Each has a container of its own, and mostly waits.
    private const int Players = 4;

    [Test]
    [Category("Slow")]
    public Task A_sample_of_groups_has_the_outcomes_of_some_order() => PlayAsync(120);

    [Test]
    [Category("Long")]
    public Task Many_groups_have_the_outcomes_of_some_order() =>
        PlayAsync(int.Parse(Environment.GetEnvironmentVariable("SWARMNET_GROUPS") ?? "1000", CultureInfo.InvariantCulture));

    /// <summary>The model allows the other order too, because a client cannot know which request has arrived first.</summary>
    [TestCase("stop")]
    [TestCase("kill")]
    [TestCase("remove")]
    public async Task What_arrives_during_a_start_follows_it(string verb)
    {
        var id = await CreateAsync();
        var start = Containers.TryStartAsync(id, default);
        var answer = await (verb == "remove" ? Engine.SendAsync("DELETE", $"/containers/{id}")
            : Engine.SendAsync("POST", $"/containers/{id}/{verb}?t=0"));

        Assert.That(
            (await start, answer.Status, Containers.Find(id)?.State),
            Is.EqualTo(verb == "remove" ? (true, 409, ContainerState.Running) : (true, 204, ContainerState.Exited)));
    }

    [Test]
    public async Task An_endless_grace_period_is_cut_short(
        [Values("stop", "restart")] string slow, [Values("POST /kill", "POST /stop?t=0", "DELETE ?force=1")] string request)
    {
        var id = await CreateAsync();
        await Containers.StartAsync(id, default);
        var signalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Containers.Happened += happened => _ = happened.Action == "kill" && signalled.TrySetResult();
        var waiting = Engine.SendAsync("POST", $"/containers/{id}/{slow}?t=-1");
        await signalled.Task.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.That((await Engine.SendAsync("POST", $"/containers/{id}/kill?signal=SIGWINCH")).Status, Is.EqualTo(204));
        Assert.That((await Engine.SendAsync("POST", $"/containers/{id}/start")).Status, Is.EqualTo(304));
        var answer = await Engine.SendAsync(request.Split(' ')[0], $"/containers/{id}{request.Split(' ')[1]}");

        Assert.That((answer.Status, (await waiting).Status), Is.EqualTo((204, 204)));
        Assert.That(Containers.Find(id)?.State, request[0] == 'D' ? Is.Null : Is.EqualTo(ContainerState.Exited));
    }

    [Test]
    public async Task A_wait_gets_the_exit_code_of_its_run_and_ends_with_a_removal()
    {
        var id = await CreateAsync();
        await Containers.StartAsync(id, default);
        var waiting = Containers.WaitAsync(id, WaitCondition.NotRunning, default);
        await Containers.RestartAsync(id, null, TimeSpan.Zero, default);
        Assert.That(await waiting, Is.EqualTo(137));

        await Containers.StopAsync(id, TimeSpan.Zero, default);
        waiting = Containers.WaitAsync(id, WaitCondition.NextExit, default);
        await Containers.RemoveAsync(id, force: false, default);
        Assert.That(await waiting.WaitAsync(TimeSpan.FromSeconds(30)), Is.EqualTo(137));
    }

    private async Task<string> CreateAsync() => (await Containers.CreateAsync(
        new() { Spec = new() { Image = "box:1", Args = { Busybox, "sleep", "1000" } }, Host = new() { NetworkMode = "none" } },
        default)).Id;

    private async Task PlayAsync(int groups)
    {
        var players = Enumerable.Range(0, Players).Select(_ => new OverlapPlayer(SendAsync, "box:1")).ToList();
        var seed = TestSeed.Next();
        var failures = (await Task.WhenAll(players.Select((player, index) => player.PlayAsync(seed + index, groups / Players))))
            .SelectMany(texts => texts).ToList();
        var overlapped = players.Sum(player => player.Overlapped);
        TestContext.Out.WriteLine($"{groups} groups, {overlapped} of them overlapped");

        Assert.That(failures.Count, Is.Zero, string.Join('\n', failures));
        Assert.That(overlapped, Is.GreaterThan(groups / 4));

        async Task<(int, string)> SendAsync(string method, string path, string? json)
        {
            var (status, body, _) = await Engine.SendAsync(method, path, json);
            return (status, body);
        }
    }
}
