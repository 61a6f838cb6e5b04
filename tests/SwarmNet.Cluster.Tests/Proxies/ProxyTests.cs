namespace SwarmNet.Cluster.Tests.Proxies;

/// <summary>Real Traefik, with pebble as its certificate authority. Each journey is a shell script in this folder.</summary>
[Category("Kernel")]
[Parallelizable(ParallelScope.All)]
public sealed class ProxyTests
{
    private string _traefik = null!;

    [OneTimeSetUp]
    public async Task InstallAsync()
    {
        _traefik = await ComposeProgram.InstallAsync("traefik", "traefik");
        (await CommandResult.RunAsync(PathOf("scripts/unpack-packages.sh"), ["pebble", "pebble"], 300)).Ok();
    }

    [Test]
    [Category("Slow")]
    public Task Sites_share_a_proxy_through_their_changes_a_lost_quorum_and_a_lost_host() => RunAsync(3, "shared");

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public Task A_projects_own_proxy_stays_with_its_labelled_services() => RunAsync(2, "own");

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public Task Sites_prefer_the_node_of_another_projects_proxy() => RunAsync(3, "others");

    private static string PathOf(string file) => Path.Combine(LabHarness.Repository, file);

    private async Task RunAsync(int nodes, string script)
    {
        await using var lab = await LabHarness.UpAsync(nodes, $"proxy-{script}", "own");
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), _traefik, LabHarness.Repository];
        var result = await CommandResult.RunAsync(PathOf($"tests/SwarmNet.Cluster.Tests/Proxies/{script}.sh"), arguments, 900);
        TestContext.Out.WriteLine(result.Ok().Output);
    }
}
