namespace SwarmNet.Cluster.Tests.Sidecars;

/// <summary><c>network_mode: service:</c> with real WireGuard, and containers' names. Each journey is a script in this folder.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class SidecarTests
{
    [OneTimeSetUp]
    public async Task InstallAsync() =>
        (await CommandResult.RunAsync(PathOf("scripts/unpack-packages.sh"), ["pebble", "pebble"], 300)).Ok();

    [Test]
    public Task Nothing_passes_the_tunnel_in_a_crash_an_update_or_a_drain() => RunAsync(LabHarness.UpAsync(2, "sidecar", "own"), "tunnel");

    [Test]
    [Category("Long")]
    public Task Faults_and_backups_open_no_way_past_the_tunnel() => RunAsync(LabHarness.UpAsync(1, "sidecar-bad", "own"), "faults");

    [Test]
    [Category("Long")]
    public Task Changed_files_keep_ports_and_data() => RunAsync(LabHarness.UpAsync(2, "sidecar-new", "own"), "changes");

    [Test]
    [Category("Long")]
    public Task Dockers_CLI_finds_containers_and_volumes_by_name() => RunAsync(LabHarness.UpAsync(3, "by-name", "own"), "names");

    private static string PathOf(string file) => Path.Combine(LabHarness.Repository, file);

    private static async Task RunAsync(Task<LabHarness> starting, string script, params string[] more)
    {
        await using var lab = await starting;
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), LabHarness.Repository, .. more];
        (await CommandResult.RunAsync(PathOf($"tests/SwarmNet.Cluster.Tests/Sidecars/{script}.sh"), arguments, 900)).Ok();
    }
}
