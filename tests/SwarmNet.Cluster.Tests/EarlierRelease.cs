namespace SwarmNet.Cluster.Tests;

/// <summary>Earlier releases are built from the git history when a test first needs them, so a run builds no others.</summary>
internal static class EarlierRelease
{
    /// <summary>The program of a build, as <c>tests/tools/build-release.sh</c> names it.</summary>
    public static async Task<string> BuildAsync(string build)
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "tests", "tools", "build-release.sh"), [build], 3600)).Ok();
        return Path.Combine(LabHarness.Repository, "artifacts", "releases", build, "swarm");
    }
}
