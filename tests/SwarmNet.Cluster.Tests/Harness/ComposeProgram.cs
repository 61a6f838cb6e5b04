namespace SwarmNet.Cluster.Tests;

/// <summary>Docker Compose from conda-forge. Debian 12 has only its predecessor.</summary>
internal static class ComposeProgram
{
    public static Task<string> PathAsync() => InstallAsync("compose", "docker-compose");

    /// <summary>Installs a program below <c>artifacts</c> unless it is there. Skips the test on a machine without micromamba.</summary>
    public static async Task<string> InstallAsync(string name, string package, string? command = null)
    {
        var folder = Path.Combine(LabHarness.Repository, "artifacts", name);
        var program = $"{folder}/bin/{command ?? package}";
        if (!File.Exists(program))
        {
            if ((await CommandResult.RunAsync("sh", ["-c", "command -v micromamba"])).ExitCode != 0)
            {
                Assert.Ignore($"{package} comes from conda-forge, and this machine has no micromamba");
            }

            (await CommandResult.RunAsync("micromamba", ["create", "-y", "-q", "-p", folder, "-c", "conda-forge", package], 600)).Ok();
        }

        return program;
    }
}
