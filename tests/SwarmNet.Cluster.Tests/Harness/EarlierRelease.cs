namespace SwarmNet.Cluster.Tests;

/// <summary>An earlier release is built from the git history when a test first needs it.</summary>
internal static class EarlierRelease
{
    private const string Commit = "6c1d81f0";

    /// <summary>Returns the latest release's program. Only a long run has the time to optimize it.</summary>
    public static Task<string> BuildAsync() =>
        BuildAsync(Environment.GetEnvironmentVariable("SWARMNET_LONG") == "1" ? Commit : $"{Commit}-unoptimized");

    /// <summary>Returns the program of a release that is too old to run beside this one.</summary>
    public static Task<string> BuildBelowFloorAsync() => BuildAsync("17ea176a-unoptimized");

    private static async Task<string> BuildAsync(string build)
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "tests", "tools", "build-release.sh"), [build], 3600)).Ok();
        return Path.Combine(LabHarness.Repository, "artifacts", "releases", build, "swarm");
    }
}
