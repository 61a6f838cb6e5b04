using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Cluster.Tests.Isolation;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Projects.Probe;

/// <summary>User-defined bridges are bridges of the host, as in Docker.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class BridgeTests
{
    private static readonly string s_folder = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Projects/Probe");

    private static string[] Expected => File.ReadAllLines($"{s_folder}/bridges.txt");

    [Test]
    public Task They_behave_as_Dockers() => AssertAsDockerAsync("bridges", "");

    [TestCase("unfiltered", "sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0 || true")]
    [TestCase("iptables", "iptables -P FORWARD DROP; ip6tables -P FORWARD DROP")]
    [TestCase("nftables", "nft 'add table inet own; add chain inet own forward { type filter hook forward priority 0; policy drop; }'")]
    [TestCase("vpn", "ip route add default via 198.51.100.2 table 52; ip route add 192.0.2.0/24 dev eth7 table 52; ip rule add lookup 52")]
    [Category("Long")]
    public Task They_do_so_on_other_hosts(string kind, string setUp) => AssertAsDockerAsync($"br-{kind}", setUp);

    [Test]
    [Category("Long")]
    [Category("Peers")]
    public async Task Docker_gives_the_recorded_answers()
    {
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        var script = $"{ReachSurvey.Neighbours}\n{s_folder}/bridges.sh {docker.Folder}/run/docker.sock {await LabHarness.ImageAsync()}";
        var facts = (await docker.OnHostAsync(script, CancellationToken.None)).Trim().Split('\n');

        // Without masquerading, Docker's container gets no answer from the LAN.
        Assert.That(facts.Where(IsCompared), Is.EquivalentTo(Expected.Where(IsCompared)));

        static bool IsCompared(string fact) => !fact.StartsWith("plain.egress=", StringComparison.Ordinal);
    }

    private static async Task AssertAsDockerAsync(string purpose, string setUp)
    {
        await using var lab = await LabHarness.UpAsync(1, purpose, "own");
        await OnHostAsync(lab, $"{ReachSurvey.Neighbours}\n{setUp}");
        var facts = await lab.OnAsync("node1", 300, $"{s_folder}/bridges.sh", lab.Socket("node1"), await LabHarness.ImageAsync());
        Assert.That(facts.Ok().Lines, Is.EquivalentTo(Expected), facts.Error);

        foreach (var (options, cause) in new[]
        {
            ("--subnet 192.0.2.128/25", "overlaps the address 192.0.2.1/24 of eth7"),
            ("--ipv6 --subnet fd07::/64", "overlaps the address fd07::1/64 of eth7"),
            ("--ipv6 --subnet fd30:7::/64", "network six has fd30:7::/64"),
            ("-o com.docker.network.bridge.name=eth7", "the host has another link named eth7"),
            ("-o com.docker.network.bridge.name=a+", "give at most 15 letters"),
        })
        {
            Assert.That(
                (await lab.SwarmAsync("node1", ["network", "create", .. options.Split(' '), "refused"])).Error, Does.Contain(cause));
        }

        Assert.That((await lab.SwarmAsync("node1", "network", "ls")).Ok().Output, Does.Not.Contain("refused"));
    }

    private static async Task<string> OnHostAsync(LabHarness lab, string script) =>
        (await lab.OnAsync("node1", "env", $"DOCKER_HOST=unix://{lab.Socket("node1")}", "sh", "-ec", script)).Ok().Text;
}
