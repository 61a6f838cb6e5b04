namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>Dumps and imports through a manager: the gate's sample of <see cref="StreamMatrixTests"/>.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class StreamSampleTests
{
    private static readonly string[] s_clients = ["swarm", "docker"];
    private static readonly Cut[] s_cuts = [new(Hop.NodeLink, Blow.Reset), new(Hop.Manager, Blow.Restart)];

    [Test]
    public async Task A_dump_or_an_import_that_is_cut_fails_and_says_so()
    {
        await using var lab = await StreamLab.StartAsync("streams", "own");
        await AssertCutsAreToldAsync(lab, s_cuts);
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
