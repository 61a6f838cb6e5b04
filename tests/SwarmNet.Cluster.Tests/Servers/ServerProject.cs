using SwarmNet.Cluster.Tests.Projects;

namespace SwarmNet.Cluster.Tests.Servers;

/// <summary>The steps of a life that Docker Compose and <c>swarm project</c> have in common, and the servers' own checks.</summary>
/// <param name="files">The project's folder.</param>
/// <param name="servers">What it runs.</param>
/// <param name="run">Runs one of Compose's verbs.</param>
internal sealed class ServerProject(LabProject files, RealServer[] servers, Func<string[], Task<CommandResult>> run)
{
    private const int PatienceSeconds = 240;

    public string[] Members => [.. servers.SelectMany(server => server.Services.Keys).Where(name => name != RealServer.Bystander)];

    /// <summary>Writes the Compose file, and returns the archive of the image.</summary>
    public async Task<string> PrepareAsync()
    {
        files.Write("compose.yaml", RealServer.ProjectOf(servers));
        files.Write(".env", "VERSION=1");
        var image = Path.Combine(files.Top, "servers.tar");
        string[] packages = ["dash", "coreutils", "sed", "grep", "hostname", .. servers.SelectMany(server => server.Packages.Split(' '))];
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh"), [image, .. packages], 900)).Ok();
        return image;
    }

    public async Task UpAsync() => (await run(["up", "--detach"])).Ok();

    public async Task RestartAsync() => (await run(["restart", .. Members])).Ok();

    /// <summary>The command may die with its container, so only its output tells that it ran.</summary>
    public async Task CrashAsync()
    {
        foreach (var member in Members)
        {
            await LabHarness.UntilAsync(
                async () => (await run(["exec", "-T", member, "sh", "-c", "echo crashing; kill -9 -1"])).Text == "crashing",
                $"{member} has crashed",
                everyMs: 1000);
        }
    }

    public Task UpdateAsync()
    {
        files.Write(".env", "VERSION=2");
        return UpAsync();
    }

    public async Task FillAsync(Func<RealServer, bool> isDue)
    {
        foreach (var server in servers.Where(isDue))
        {
            Assert.That(await FailureAsync(server, server.Fill, PatienceSeconds), Is.Null);
        }
    }

    public async Task AssertSurvivedAsync(string step, bool isWhole = true)
    {
        foreach (var server in servers)
        {
            Assert.That(await FailureAsync(server, $"WHOLE={(isWhole ? "yes" : "")}\n{server.Check}", PatienceSeconds), Is.Null, step);
        }

        await TestContext.Progress.WriteLineAsync($"{DateTime.UtcNow:T} all servers work after {step}");
    }

    /// <summary>Null once the script has succeeded, and otherwise what it and the server last printed.</summary>
    public async Task<string?> FailureAsync(RealServer server, string script, int seconds)
    {
        for (var end = DateTime.UtcNow.AddSeconds(seconds); ; await Task.Delay(1000))
        {
            var result = await run(["exec", "-T", "client", "timeout", "20", "sh", "-exc", script]);
            if (result.ExitCode == 0)
            {
                return null;
            }

            if (DateTime.UtcNow > end)
            {
                var logs = await run(["logs", "--tail", "12", .. server.Services.Keys]);
                return $"{server.Name}: {result.Output}{result.Error}{logs.Output}";
            }
        }
    }
}
