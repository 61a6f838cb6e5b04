namespace SwarmNet.Cluster.Tests;

/// <summary>The latest release is built from the git history when a test first needs it.</summary>
internal static class EarlierRelease
{
    private const string Commit = "4e793e41";

    /// <summary>Returns its program. Only a long run has the time to optimize it.</summary>
    public static async Task<string> BuildAsync()
    {
        var build = Environment.GetEnvironmentVariable("SWARMNET_LONG") == "1" ? Commit : $"{Commit}-unoptimized";
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "tests", "tools", "build-release.sh"), [build], 3600)).Ok();
        return Path.Combine(LabHarness.Repository, "artifacts", "releases", build, "swarm");
    }
}
