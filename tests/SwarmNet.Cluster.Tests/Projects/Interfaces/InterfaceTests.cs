namespace SwarmNet.Cluster.Tests.Projects.Interfaces;

/// <summary>Servers that depend on a container's interfaces and name servers. Each journey is a script in this folder.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
[Parallelizable(ParallelScope.All)]
public sealed class InterfaceTests
{
    [OneTimeSetUp]
    public async Task InstallAsync() =>
        (await CommandResult.RunAsync(PathOf("scripts/unpack-packages.sh"), ["dnsmasq", "dnsmasq-base"], 300)).Ok();

    [Test]
    public Task A_VPN_server_and_a_name_server_work_in_a_project_also_after_a_drain() =>
        RunAsync(LabHarness.UpAsync(2, "eth0", "own"), "servers");

    private static string PathOf(string file) => Path.Combine(LabHarness.Repository, file);

    private static async Task RunAsync(Task<LabHarness> starting, string script, params string[] more)
    {
        await using var lab = await starting;
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), LabHarness.Repository, .. more];
        (await CommandResult.RunAsync(PathOf($"tests/SwarmNet.Cluster.Tests/Projects/Interfaces/{script}.sh"), arguments, 900)).Ok();
    }
}
