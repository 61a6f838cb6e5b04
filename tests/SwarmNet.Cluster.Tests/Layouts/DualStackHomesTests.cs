namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>
/// The layout <c>homes</c> with IPv6. The manager node1 has both families, and the server node2 only IPv6. At home, node3 has both and
/// joins over IPv6. node4 has only IPv4, and the router maps its WireGuard port to that of gossip.
/// </summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class DualStackHomesTests
{
    private static readonly string[] s_hosts = ["node1", "node2", "node3", "node4"];

    private LabHarness _lab = null!;
    private ProbedSwarm _swarm = null!;

    [Test]
    public async Task All_tasks_reach_each_other_also_after_a_rotation_and_restarts()
    {
        await using var lab = _lab = await LabHarness.UpAsync(s_hosts.Length, "dual-homes", layout: "homes");
        try
        {
            await StartAsync();
            await AssertConnectedAsync();
            await LabHarness.UntilAsync(
                async () => await RunAsync("node", "inspect", "--pretty", "node2") is var text
                    && text.Contains("node1: direct to [2001:db8:1::11]:7945") && text.Contains("node3: direct to [2001:db8:3::11]:7945")
                    && text.Contains("node4: relayed by node1"),
                "the server uses IPv6 where it can");
            Assert.That(
                await RunAsync(["node", "inspect", "--format", "{{.WireGuard.Addr}} {{.WireGuard.Relay}}", .. s_hosts]),
                Is.EqualTo("203.0.113.11 true\n247.0.0.2 false\n247.0.0.3 false\n247.0.0.4 false"));
            Assert.That(await RunAsync("node", "inspect", "--pretty", "node1"), Does.Contain("node4: direct to 198.19.0.1:7946"));
            Assert.That((await lab.SwarmAsync("node2", "info")).Text, Does.Contain("WireGuard: on, over IPv6"));
            Assert.That((await lab.SwarmAsync("node1", "node", "promote", "node2")).Error, Does.Contain("a manager needs an IPv4 address"));

            await lab.KillAsync("node2");
            await lab.StartAsync("node2");
            var keys = await KeysAsync();
            await RunAsync("ca", "--rotate", "--detach");
            await LabHarness.UntilAsync(async () => !(await KeysAsync()).Intersect(keys).Any(), "every node has a new key", 300, 2000);
            await AssertConnectedAsync();
            Assert.That((await _swarm.InNetworkAsync("node2", "ip", "link", "show", "swarm_wg")).Text, Does.Contain("mtu 1420"));
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    private async Task StartAsync()
    {
        _swarm = new ProbedSwarm(_lab);
        await _swarm.CompileAsync();
        await ShellAsync("outside", """
            sysctl -qw net.ipv6.conf.all.forwarding=1
            for n in 1 2 3; do ip address add 2001:db8:$n::1/64 dev node$n nodad; done
            nft 'table ip6 home { chain c { type filter hook forward priority 0; oifname node3 ct state new drop; }; }'
            nft insert rule ip lab postrouting ip saddr 192.168.1.14 ip daddr 203.0.113.11 udp sport 7945 snat to 198.19.0.1:7946
            """);
        for (var n = 1; n <= 3; n++)
        {
            await ShellAsync($"node{n}", $"ip address add 2001:db8:{n}::11/64 dev eth0 nodad; ip -6 route add default via 2001:db8:{n}::1");
        }

        await ShellAsync("node2", "ip -4 address flush dev eth0");
        await RunAsync("init", "--wireguard", "--advertise-addr", "203.0.113.11");
        var token = await RunAsync("join-token", "-q", "worker");
        await _lab.JoinAsync("node2", token, "[2001:db8:1::11]:2377", "worker");

        // As with a DNS name that has both records: the host chooses its IPv4 address, and connects over IPv6.
        await _lab.JoinAsync("node3", token, "[2001:db8:1::11]:2377", "worker", "--advertise-addr", "eth0");
        await _lab.JoinAsync("node4", token, "203.0.113.11:2377", "worker");
        await Task.WhenAll(s_hosts.Select(_lab.ImportAsync));
        await _swarm.DeployAsync(s_hosts.Length);
    }

    private async Task AssertConnectedAsync()
    {
        await _swarm.MeshReachesAsync("203.0.113.11", s_hosts);
        foreach (var node in s_hosts)
        {
            ProbeReply[] replies = [];
            await LabHarness.UntilAsync(
                async () => await _swarm.InTaskAsync(node, "resolve", "tasks.web") is var tasks && tasks.Length == s_hosts.Length
                    && (replies = await _swarm.AskFromTaskAsync(node, tasks.SelectMany(RequestsTo))).All(reply => reply.Server is not null),
                $"the task on {node} exchanges every size with all others",
                state: () => Task.FromResult(string.Join('\n', replies.Where(reply => reply.Server is null))));
        }
    }

    private static IEnumerable<string> RequestsTo(string task) => ProbedSwarm.Requests(task, ProbedSwarm.Port);

    private async Task ShellAsync(string host, string script) => (await _swarm.InNetworkAsync(host, "sh", "-ec", script)).Ok();

    private async Task<string> RunAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok().Text;

    private async Task<string[]> KeysAsync() =>
        (await RunAsync(["node", "inspect", "--format", "{{.WireGuard.PublicKey}}", .. s_hosts])).Split('\n');
}
