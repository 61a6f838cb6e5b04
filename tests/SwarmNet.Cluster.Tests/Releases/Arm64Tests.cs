namespace SwarmNet.Cluster.Tests.Releases;

/// <summary>The arm64 file, in an emulated machine with Debian's arm64 kernel.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
[NonParallelizable]
public sealed class Arm64Tests
{
    [Test]
    public async Task The_file_plays_the_demo()
    {
        const string Play = """cd "$0" && scripts/publish.sh --arm64 && tests/tools/arm64-demo.sh artifacts/swarm-arm64/swarm""";
        var demo = await CommandResult.RunAsync("bash", ["-c", Play, LabHarness.Repository], 4500);
        Assert.That(demo.ExitCode, Is.Zero, demo.Output + demo.Error);
        Assert.That(demo.Output, Does.Match(@"The guest is \S+ aarch64\.").And.Contain("The main job took "));
    }
}
