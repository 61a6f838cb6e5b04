using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Dialogues;

/// <summary>A dialogue that a plain DNAT rule carries to its end also ends well on every route of ours.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class DialogueTests
{
    [Test]
    public Task A_sample_ends_as_through_plain_DNAT() => CompareAsync(new(isFast: true, usesZones: false), 100, longestDelay: 16);

    [Test]
    [Category("Long")]
    public Task Hundreds_at_once_end_as_through_plain_DNAT([Values] bool isFast, [Values] bool usesZones) =>
        CompareAsync(new(isFast, usesZones), TestSeed.Count(500), longestDelay: 45);

    internal static async Task CompareAsync(DialogueLab lab, int count, int longestDelay, BalancerKind? only = null)
    {
        await using DialogueLab owned = lab;
        lab.Build(only is { } kind ? [kind] : [BalancerKind.NfTables, BalancerKind.Bpf]);
        var random = new Random(TestSeed.Next());
        List<(Dialogue Dialogue, Route Route)> plays = [.. from known in Dialogue.Known from route in lab.Routes select (known, route)];
        for (int i = 0; i < count; i++)
        {
            var dialogue = Dialogue.Generate(random, longestDelay);

            // The emulated guest is too slow for hundreds of exchanges.
            dialogue = only is null ? dialogue : dialogue with { Exchanges = Math.Min(dialogue.Exchanges, 3) };
            List<Route> routes = lab.Routes.FindAll(route => dialogue.IsTcp || route.UdpPort is not null);
            plays.Add((dialogue, routes[random.Next(routes.Count)]));
        }

        // In the guest, hundreds at once would run out of time for want of a processor, through plain DNAT too.
        using var slots = new SemaphoreSlim(only is null ? plays.Count : 30);
        var outcomes = await Task.WhenAll(plays.Select(async (play, index) =>
        {
            await Task.Delay(20 * index);
            await slots.WaitAsync();
            Route oracle = lab.Oracles.Single(one => one.Address.AddressFamily == play.Route.Address.AddressFamily);
            using Play ours = new(play.Dialogue, play.Route, 10_000 + index), theirs = new(play.Dialogue, oracle, 10_000 + index);
            try
            {
                string?[] failures = await Task.WhenAll(ours.FindFailureAsync(), theirs.FindFailureAsync());
                return (Name: $"{play.Route.Name} at {play.Route.Address}: {play.Dialogue}", Ours: failures[0], Theirs: failures[1]);
            }
            finally
            {
                slots.Release();
            }
        }));

        List<string> lost = [.. outcomes.Where(one => one is (_, not null, null)).Select(one => $"{one.Name}: {one.Ours}")];
        List<string> hopeless = [.. outcomes.Where(one => one.Theirs is not null).Select(one => $"{one.Name}: {one.Theirs}")];
        TestContext.Out.WriteLine($"Of {plays.Count} dialogues, DNAT loses {hopeless.Count}:\n{string.Join('\n', hopeless)}");
        Assert.That(lost.Count, Is.Zero, $"On the {lab}:\n{string.Join('\n', lost.Order())}");
        Assert.That(hopeless, Has.Count.LessThan(plays.Count / 10), "the oracle decides nearly all");
    }
}

/// <summary>The same with IPVS, on Debian's kernel.</summary>
[GuestFixture]
[Category("Long")]
public sealed class GuestDialogueTests
{
    [Test]
    public Task They_end_as_through_plain_DNAT() =>
        DialogueTests.CompareAsync(new(isFast: false, usesZones: true), 200, longestDelay: 16, BalancerKind.Ipvs);
}
