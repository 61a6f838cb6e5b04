using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>
/// A swarm over WireGuard: a public manager, a worker at a second provider, two workers behind one port-restricted NAT and one behind a
/// symmetric NAT. The workers join without any flag.
/// </summary>
public abstract class HomesLayoutChecks() : LayoutChecks("homes", 5)
{
    private protected override string[] InitFlags => [];

    [Test]
    public async Task Each_pair_takes_its_best_path_and_the_commands_show_it()
    {
        await LabHarness.UntilAsync(
            async () =>
                await PathsAsync("node3") is ["direct 203.0.113.11:7945", "direct 198.18.0.12:7945", "direct 192.168.1.14:7945", var far]
                && far.StartsWith("relayed node", StringComparison.Ordinal),
            "node3 uses its LAN, and a relay to node5");
        Assert.That(
            (await Lab.SwarmAsync("node1", "doctor")).Text,
            Does.Match(@"WireGuard from node5 to node3: relayed by node[12], [\d.]+ ms, MTU 1360, handshake \d+ s ago"));
        Assert.That(
            (await Lab.SwarmAsync("node1", "node", "inspect", "--pretty", "node5")).Ok().Text,
            Does.Contain("247.0.0.5 (behind NAT)").And.Contain(" - node1: direct to 203.0.113.11:7945"));
        Assert.That((await Lab.SwarmAsync("node5", "info")).Ok().Text, Does.Contain("WireGuard: on, behind NAT"));
    }

    [Test]
    public async Task Logs_and_exec_reach_a_task_behind_NAT()
    {
        await Lab.ServeAsync(
            "node1", "home", "1/1", "--constraint", "node.hostname==node5", "--stop-signal", "KILL", "busybox", "sh", "-c",
                "echo hello; sleep 1d");
        await LabHarness.UntilAsync(
            async () => (await Lab.SwarmAsync("node1", "service", "logs", "--raw", "home")).Text == "hello", "the log arrives");
        Assert.That((await Lab.SwarmAsync("node1", "service", "exec", "home", "echo", "there")).Ok().Text, Is.EqualTo("there"));
    }

    [Test]
    public async Task A_node_behind_NAT_keeps_WireGuard_on_and_cannot_be_promoted()
    {
        Assert.That((await Lab.SwarmAsync("node1", "update", "--wireguard=false")).Error, Does.Contain("joined from behind NAT"));
        Assert.That((await Lab.SwarmAsync("node1", "node", "promote", "node3")).Error, Does.Contain("node3 is behind NAT"));
    }

    [Test]
    public async Task The_router_sees_no_clear_text()
    {
        var file = Path.Combine(Lab.Folder, "capture");
        var capturing = Swarm.InNetworkAsync("outside", "sh", "-c", $"""
            tcpdump -Z root -n -U -s 96 -i any -w {file} ip and not host {Outside} 2>{file}.log &
            until [ -e {file}.stop ]; do sleep 0.2; done; kill $!; wait
            """);
        try
        {
            await LabHarness.UntilAsync(() => Task.FromResult(File.Exists(file)), "the capture runs");
            foreach (var host in Hosts)
            {
                AssertAnswered(await Swarm.AskFromTaskAsync(host.Name, Enumerable.Repeat($"tcp/web/{ProbedSwarm.Port}/64", 10)), host.Name);
            }

            // Gossip to a host without a daemon causes ICMP errors, which quote the packet.
            await Lab.KillAsync("node2");
            await Lab.StartAsync("node2");
            await Swarm.MeshReachesAsync(Hosts[1].AdvertiseAddr, [.. Hosts.Select(host => host.Name)]);
        }
        finally
        {
            await File.WriteAllTextAsync($"{file}.stop", "");
            await capturing;
        }

        Assert.That(await ReadAsync("udp port 7945"), Has.Length.GreaterThan(100));
        Assert.That(await ReadAsync("not udp port 7945 and not tcp port 2377 and ip[6:2] & 0x1fff = 0"), Is.Empty);

        async Task<string[]> ReadAsync(string filter) =>
            (await CommandResult.RunAsync("tcpdump", ["-Z", "root", "-nr", file, filter])).Ok().Lines;
    }

    private protected override string[] JoinFlags(LayoutHost host) => [];

    private protected override string PublicAddressOf(LayoutHost host) =>
        host.Name switch { "node3" or "node4" => "198.19.0.1", "node5" => "198.19.0.2", _ => host.AdvertiseAddr };

    private protected async Task<string[]> PathsAsync(string node) =>
    [
        .. (JsonNode.Parse((await Lab.SwarmAsync("node1", "node", "inspect", node)).Ok().Text)![0]!["WireGuard"]!["Paths"]?.AsArray() ?? [])
            .Select(path => $"{path!["State"]} {path["Via"]}"),
    ];
}
