using SwarmNet.Cluster.Tests.Robustness;

namespace SwarmNet.Cluster.Tests;

/// <summary>WireGuard in a swarm that already runs. The layouts check swarms that span NATs.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class WireGuardTests
{
    private const string Echo = "nc -ll -p 81 -e sh -c 'echo $(hostname) $NODE; exec cat'";

    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    private LabHarness _lab = null!;

    [Test]
    public async Task It_is_turned_on_rotated_and_turned_off_without_a_lost_connection_or_task()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(3, "wireguard");
        try
        {
            await RunAsync("network", "create", "-d", "overlay", "demo");
            string[] echo = ["--network", "demo", "-e", "NODE={{.Node.Hostname}}", "--stop-signal", "KILL", "busybox", "sh", "-c", Echo];
            await lab.ServeAsync("node1", "web", "3/3", ["--replicas", "3", "-p", HeldConnections.MeshPort, .. echo]);
            await lab.ServeAsync("node1", "client", "3/3", ["--mode", "global", .. echo]);
            var tasks = await RunAsync("service", "ps", "-q", "web", "client");
            await using var held = new HeldConnections();
            await held.OpenAsync(lab, s_hosts, [PathKind.Mesh, PathKind.Vip]);

            await SwitchAsync(lab, s_hosts, isOn: true);
            await AssertHealthyAsync(mtu: 1370);
            Assert.That((await lab.SwarmAsync("node2", "info")).Ok().Text, Does.Contain("Overlay Fast Path: on"));
            Assert.That(
                (await lab.SwarmAsync("node1", "service", "update", "-d", "--publish-add", "7945:53/udp", "web")).Error,
                Does.Contain("WireGuard's port"));
            await lab.KillAsync("node2");
            await lab.StartAsync("node2");
            var keys = await KeysAsync();
            await RunAsync("ca", "--rotate", "--detach");
            await LabHarness.UntilAsync(async () => !(await KeysAsync()).Intersect(keys).Any(), "every node has a new key", seconds: 240);

            await SwitchAsync(lab, s_hosts, isOn: false);
            await AssertHealthyAsync(mtu: 1450);
            Assert.That(await held.AssertKeptAsync(_ => true), Is.EqualTo(12));
            Assert.That(await RunAsync("service", "ps", "-q", "web", "client"), Is.EqualTo(tasks));
            Assert.That((await lab.OnAsync("node2", "sh", "-c", "ip link; ip rule; nft list ruleset")).Ok().Text,
                Does.Not.Match("_wg|wireguard|2234[34]"));
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    [Test]
    [Category("Long")]
    public async Task An_encrypted_network_needs_no_ESP_a_removed_node_is_locked_out_and_leaving_removes_everything()
    {
        await using var lab = _lab = await LabHarness.UpAsync(3, "wg-strict");
        try
        {
            await lab.InitAsync(3, ["--wireguard"]);
            await RunAsync("network", "create", "-d", "overlay", "--opt", "encrypted", "secret");
            await lab.ServeAsync(
                "node1", "web", "3/3", "--mode", "global", "--network", "secret", "--stop-signal", "KILL", "busybox", "sleep", "1d");
            await LabHarness.UntilAsync(
                async () => (await InTaskAsync(
                    "node2", "web", "for a in $(nslookup tasks.web | awk '/^Address: 10/{print $2}'); do ping -c1 -W1 $a; done"))
                    .Split("1 packets received").Length == 4,
                "a task reaches all three");

            // A host that boots without its manager must not fall back to clear text.
            await lab.KillAsync("node1");
            (await lab.LabAsync(60, "stop", "--power-off", "node2")).Ok();
            await lab.StartAsync("node2");
            await LabHarness.UntilAsync(
                async () => (await lab.OnAsync("node2", "ip", "route", "get", "10.77.0.13", "ipproto", "udp", "dport", "4789")).Text
                    .Contains("swarm_wg", StringComparison.Ordinal),
                "the stored plan is in force");
            await lab.StartAsync("node1");
            await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready", "node3 Ready"]);

            var key = (await KeysAsync())[2];
            await lab.KillAsync("node3");
            await RunAsync("node", "rm", "--force", "node3");
            foreach (var host in s_hosts[..2])
            {
                await LabHarness.UntilAsync(
                    async () =>
                        !(await lab.OnAsync(host, "wg", "show", "swarm_wg", "peers")).Ok().Lines.Contains(key), $"{host} locks node3 out");
            }

            (await lab.SwarmAsync("node2", "leave")).Ok();
            await lab.AssertNoNetworkLeftAsync("node2");
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    /// <summary>Changes the setting on node1, and waits until every host has followed.</summary>
    internal static async Task SwitchAsync(LabHarness lab, IEnumerable<string> hosts, bool isOn)
    {
        (await lab.SwarmAsync("node1", "update", isOn ? "--wireguard" : "--wireguard=false")).Ok();
        foreach (var host in hosts)
        {
            await LabHarness.UntilAsync(
                async () =>
                    (await lab.SwarmAsync(host, "info")).Ok().Lines.Where(line => line.Contains("WireGuard", StringComparison.Ordinal))
                    .SequenceEqual(isOn ? ["  WireGuard: on"] : []),
                $"{host} has switched");
        }
    }

    private async Task<string> RunAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok().Text;

    private async Task<string[]> KeysAsync() =>
        (await RunAsync(["node", "inspect", "--format", "{{.WireGuard.PublicKey}}", .. s_hosts])).Split('\n');

    private async Task<string> InTaskAsync(string host, string service, string script)
    {
        var container = (await _lab.SwarmAsync(host, "ps", "-q", "--filter", $"name=^{service}")).Ok().Text;
        return (await _lab.SwarmAsync(host, "exec", container, "sh", "-c", script)).Text;
    }

    private async Task AssertHealthyAsync(int mtu)
    {
        await LabHarness.UntilAsync(
            async () => await InTaskAsync("node3", "client", "cat /sys/class/net/eth0/mtu") == $"{mtu}", $"the MTU is {mtu}");
        await LabHarness.UntilAsync(
            async () => !(await _lab.SwarmAsync("node1", "doctor")).Lines
                .Where(line => !line.StartsWith("WireGuard from", StringComparison.Ordinal)).Any(
                line => line.Contains(" [", StringComparison.Ordinal) && line.Split('[', ']')[1] is not ("disk" or "kernel" or "upstream")),
            "the doctor finds nothing");
    }
}
