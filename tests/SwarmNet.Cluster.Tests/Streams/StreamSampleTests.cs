namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>Dumps and imports through a manager: the gate's sample of <see cref="StreamMatrixTests"/>, and the latest release.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class StreamSampleTests
{
    private const string Release = "17ea176a-unoptimized";

    private static readonly string[] s_clients = ["swarm", "docker"];
    private static readonly Cut[] s_cuts = [new(Hop.NodeLink, Blow.Reset), new(Hop.Manager, Blow.Restart)];

    [Test]
    public async Task A_dump_or_an_import_that_is_cut_fails_and_says_so()
    {
        await using var lab = await StreamLab.StartAsync("streams", "own");
        await AssertCutsAreToldAsync(lab, s_cuts);
    }

    [Test]
    [Category("Long")]
    public async Task Release_17ea176a_loses_a_dump_in_silence_until_its_manager_is_upgraded()
    {
        var release = await EarlierRelease.BuildAsync(Release);
        await using var lab = await StreamLab.StartAsync("oldstreams", "own", release);
        foreach (var cut in s_cuts)
        {
            var lost = StreamRound.Violations(await StreamRound.PlayAsync(lab, Route.ThroughManager, cut, s_clients, "exec"), cut);
            Assert.That(lost.Where(one => one.Moment == Moment.Middle).Select(one => one.Client), Is.EquivalentTo(s_clients), $"{cut}");
        }

        lab.Binary = LabHarness.Binary;
        await lab.StrikeAsync(Route.ThroughManager, new(Hop.Manager, Blow.Restart));
        await AssertCutsAreToldAsync(lab, [new(Hop.None, Blow.None), .. s_cuts, new(Hop.Manager, Blow.Reset)]);

        // The new manager tells the old client too, which must not stop its command for that.
        lab.Binary = release;
        var cases = await StreamRound.PlayAsync(lab, Route.ThroughManager, s_cuts[0], ["swarm"], "exec", "project-run");
        Assert.That(StreamRound.Violations(cases, s_cuts[0]), Is.Empty);
        var oneOff = cases.Single(one => one is { Command.Name: "project-run", Moment: Moment.Middle });
        Assert.That(oneOff.Error, Does.Contain("left to the swarm"));
    }

    private static async Task AssertCutsAreToldAsync(StreamLab lab, Cut[] cuts)
    {
        foreach (var cut in cuts)
        {
            var cases = await StreamRound.PlayAsync(lab, Route.ThroughManager, cut, s_clients, "exec", "exec-i", "project-run");
            Assert.That(StreamRound.Violations(cases, cut), Is.Empty, $"{cut}");
            foreach (var cutShort in cases.Where(one => one.Moment != Moment.Ended && !cut.IsHarmless))
            {
                Assert.That(cutShort.Error, Does.Contain("output may be missing and input may not have arrived"), $"{cut}: {cutShort}");
            }
        }
    }
}
