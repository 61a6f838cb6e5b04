namespace SwarmNet.Cluster.Tests.Projects.Handovers;

/// <summary>Updates and drains that prepare a project's containers before the old ones stop.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
public sealed class HandoverTests
{
    [Test]
    public async Task Data_and_addresses_pass_to_prepared_tasks_also_beside_the_latest_release()
    {
        var release = await EarlierRelease.BuildAsync("17ea176a-unoptimized");
        var script = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Projects/Handovers/handovers.sh");
        await using var lab = await LabHarness.UpAsync(2, "handover", "own");
        (await CommandResult.RunAsync(script, [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), release], 900)).Ok();
    }
}
