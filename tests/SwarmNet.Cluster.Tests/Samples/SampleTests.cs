namespace SwarmNet.Cluster.Tests.Samples;

[Category("Kernel")]
[Category("Long")]
public sealed class SampleTests
{
    [Test]
    public async Task Containers_meet_on_an_overlay_and_replicas_lose_no_acknowledged_write()
    {
        await using var lab = await LabHarness.UpAsync(4, "samples", "own");
        var script = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Samples/samples.sh");
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), LabHarness.Repository];

        TestContext.Out.WriteLine((await CommandResult.RunAsync(script, arguments, 1500)).Ok().Lines[^1]);
    }
}
