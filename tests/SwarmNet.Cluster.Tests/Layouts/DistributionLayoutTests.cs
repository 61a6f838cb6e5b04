namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Hosts as a distribution or a container manager sets them up: see the scripts.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
[Parallelizable]
public sealed class DistributionLayoutTests
{
    private static readonly string _tools = Path.Combine(LabHarness.Repository, "tests", "tools");

    [OneTimeSetUp]
    public async Task Unpack() => (await CommandResult.RunAsync(
        Path.Combine(LabHarness.Repository, "scripts", "unpack-packages.sh"),
        ["distribution", "udev", "systemd-resolved", "network-manager"],
        300)).Ok();

    [Test]
    public Task The_swarm_works_beside_udev_networkd_resolved_and_NetworkManager() => RunAsync("distribution.sh");

    [Test]
    public Task The_swarm_works_in_a_user_namespace() => RunAsync("unprivileged.sh");

    [Test]
    public Task The_swarm_works_beside_them_on_the_kernel_of_Debian_with_cgroup_v2() =>
        RunAsync("distribution.sh", Path.Combine(_tools, "vm-run.sh"), "--mem", "2G", "--timeout", "1560", "--");

    private static async Task RunAsync(string name, params string[] machine)
    {
        var script = Path.Combine(LabHarness.Repository, "tests", "SwarmNet.Cluster.Tests", "Layouts", name);
        string[] bed = [Path.Combine(_tools, "systemd-bed.sh"), "--timeout", "1500", "--", script, LabHarness.Binary];
        var result = await CommandResult.RunAsync("env", ["-C", LabHarness.Repository, .. machine, .. bed], 1600);
        Assert.That(result.Lines.LastOrDefault(), Is.EqualTo("all held"), result.Output + result.Error);
    }
}
