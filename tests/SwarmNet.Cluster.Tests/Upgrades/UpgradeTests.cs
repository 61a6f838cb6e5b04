namespace SwarmNet.Cluster.Tests;

/// <summary>A state folder of a build between formats 1 and 2 opens. Those of releases are in <see cref="RecordedReleaseTests"/>.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class UpgradeTests
{
    private static IEnumerable<string> Recordings() =>
        Directory.GetFiles(Path.Combine(TestContext.CurrentContext.TestDirectory, "State"), "0.*.tar.xz")
            .Select(Path.GetFileName).OfType<string>();

    [TestCaseSource(nameof(Recordings))]
    public async Task What_a_release_wrote_is_opened_and_its_services_run_again(string recording)
    {
        // The recordings are of the own engine: its images, containers and volumes are part of what has to be opened.
        await using var lab = await LabHarness.UpAsync(1, "upgrade", engine: "own");
        try
        {
            (await lab.LabAsync(30, "stop", "node1")).Ok();
            var state = Path.Combine(lab.Folder, "node1", "state");
            Directory.Delete(state, recursive: true);
            Directory.CreateDirectory(state);
            (await CommandResult.RunAsync("tar", ["xJf", Path.Combine(TestContext.CurrentContext.TestDirectory, "State", recording), "-C", state])).Ok();
            (await lab.LabAsync(30, "start", "node1")).Ok();

            // The recorded tasks count as running before the node has a session again.
            await lab.ReplicasAsync("web", "2/2");
            await lab.NodesAsync("node1", ["node1 Ready Leader"]);
            Assert.Multiple(async () =>
            {
                Assert.That(await SaidAsync("service", "inspect", "--format", "{{.Spec.Labels.recorded}} {{(index .Endpoint.VirtualIPs 1).Addr}}", "web"), Does.StartWith("yes 10."));
                Assert.That(await SaidAsync("secret", "ls", "--format", "{{.Name}}"), Is.EqualTo("key"));
                Assert.That(await SaidAsync("config", "inspect", "--pretty", "setting"), Does.Contain("a setting"));
                Assert.That(await SaidAsync("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", "demo"), Is.EqualTo("10.99.0.0/24"));
                Assert.That(await File.ReadAllTextAsync(Path.Combine(state, "volumes", "data", "_data", "file")), Is.EqualTo("kept\n"));
                Assert.That(Directory.GetFiles(state, "*.damaged", SearchOption.AllDirectories), Is.Empty);
            });
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }

        async Task<string> SaidAsync(params string[] command) => (await lab.SwarmAsync("node1", command)).Ok().Text;
    }
}
