namespace SwarmNet.Cluster.Tests.Clients;

/// <summary>The client as developers get it, on a computer outside the swarm.</summary>
/// <remarks>The tests run one after the other, because both package the same project.</remarks>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class ClientTests
{
    private const int Seconds = 900;
    private const string Scripts = "tests/SwarmNet.Cluster.Tests/Clients";

    private LabHarness _lab = null!;
    private string _folder = null!;

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-client-").FullName;
        await RunAsync("scripts/install-packages.sh", "openssh-client", "buildah");
        await RunAsync("scripts/unpack-packages.sh", "client-sshd", "openssh-server");
        _lab = await LabHarness.UpAsync(1, "client", engine: "own");
        (await _lab.LabAsync(60, "stop", "node1")).Ok();
        await File.WriteAllTextAsync(Path.Combine(_lab.Folder, "node1/etc/daemon.json"), """{"access-addr": ":2376"}""");
        (await _lab.LabAsync(60, "start", "node1")).Ok();
        await _lab.InitAsync(1);
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        Directory.Delete(_folder, recursive: true);
        await _lab.DisposeAsync();
    }

    [Test]
    public async Task The_installed_tool_deploys_over_SSH_and_TLS()
    {
        await RunAsync($"{Scripts}/install-tool.sh", _folder);
        await OutsideAsync(["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"], "tool.sh");
    }

    [Test]
    [Category("Long")]
    public async Task Under_Wine_the_Windows_client_deploys_what_the_Linux_client_would()
    {
        await Task.WhenAll(
            RunAsync("tests/tools/wine.sh", "prepare", _folder), RunAsync("scripts/publish-windows.sh", "--no-build", $"{_folder}/client"));
        await OutsideAsync(["tests/tools/wine.sh", "run", _folder], "windows.sh");
    }

    private static async Task RunAsync(params string[] command) =>
        (await CommandResult.RunAsync("env", ["-C", LabHarness.Repository, .. command], Seconds)).Ok();

    private async Task OutsideAsync(string[] wrapper, string script)
    {
        string[] command = [.. wrapper, $"{Scripts}/{script}", _folder, LabHarness.Binary, _lab.Socket("node1")];
        var result = (await _lab.OnAsync("outside", Seconds, ["env", "-C", LabHarness.Repository, .. command])).Ok();
        TestContext.Out.WriteLine(result.Output);
        Assert.That(result.Lines[^1], Is.EqualTo("all held"), result.Error);
    }
}
