namespace SwarmNet.Cluster.Tests;

/// <summary>Docker Compose from conda-forge. Debian 12 has only its predecessor.</summary>
internal static class ComposeProgram
{
    /// <summary>Installs it below <c>artifacts</c> unless it is there. Skips the test on a machine without micromamba.</summary>
    public static async Task<string> PathAsync()
    {
        var folder = Path.Combine(LabHarness.Repository, "artifacts", "compose");
        var program = $"{folder}/bin/docker-compose";
        if (!File.Exists(program))
        {
            if ((await CommandResult.RunAsync("sh", ["-c", "command -v micromamba"])).ExitCode != 0)
            {
                Assert.Ignore("Compose comes from conda-forge, and this machine has no micromamba");
            }

            (await CommandResult.RunAsync("micromamba", ["create", "-y", "-q", "-p", folder, "-c", "conda-forge", "docker-compose"], 600)).Ok();
        }

        return program;
    }
}
