namespace SwarmNet.Cluster.Tests.Projects.Handovers;

/// <summary>Updates and drains that prepare a project's containers before the old ones stop.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
public sealed class HandoverTests
{
    [Test]
    public async Task Data_and_addresses_pass_to_prepared_tasks()
    {
        var script = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Projects/Handovers/handovers.sh");
        await using var lab = await LabHarness.UpAsync(2, "handover", "own");
        (await CommandResult.RunAsync(script, [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync()], 900)).Ok();
    }
}
