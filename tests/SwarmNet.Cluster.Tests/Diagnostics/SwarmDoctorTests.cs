using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests;

/// <summary>Hosts with the faults that people's hosts have: at the join, and under <c>swarm doctor</c>.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class SwarmDoctorTests
{
    [Test]
    public async Task A_node_without_overlay_traffic_waits_for_its_cure_and_the_doctor_names_each_fault()
    {
        const string Lost = "no overlay frames (4789/udp) get from node1 and node2 to node3";
        await using var lab = await LabHarness.UpAsync(3, "swarmdoctor");
        await Task.WhenAll(lab.InitAsync(2), lab.ImportAsync("node3"), DropAsync("node3", "input", "udp dport 4789"));
        var alone = await lab.SwarmAsync("node3", "doctor");
        Assert.That(alone.Text, Does.Contain("blocks 4789/udp from other nodes").And.Contain("This host is in no swarm"), alone.Error);
        await lab.ServeAsync("node1", "web", "2/2", "--mode", "global", "-p", "8080:80", "busybox", "httpd", "-f", "-p", "80");

        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        var join = await lab.SwarmAsync("node3", "join", "--token", token, "10.77.0.11:2377");
        TestContext.Out.WriteLine(join.Output + join.Error);
        Assert.That(join.Error, join.ExitCode == 0 ? Does.StartWith("WARNING: this node gets no tasks").And.Contain(Lost) : Does.Contain("will continue in the background"));
        await ShowsAsync(Lost, "node", "inspect", "--format", "{{.Status.Message}}", "node3");
        await ShowsAsync("node3 \"overlay network check not passed on 1 node", "service", "ps", "--no-trunc", "--format", "{{.Node}} {{.Error}}", "web");
        await ShowsAsync(Lost, "why", "web");
        await lab.ServeAsync("node1", "plain", "1/1", "--constraint", "node.hostname==node3", "busybox", "sleep", "100000");

        // A node is not held for its MTU.
        (await lab.OnAsync("node3", "sh", "-ec", "ip link set eth0 mtu 1400; nft delete table inet fault")).Ok();
        await lab.ReplicasAsync("web", "3/3");

        // A virtual link checks no checksums, so frames that have an inner one are dropped. Only datagrams between node2 and node3 are: both still gossip through node1.
        await DropAsync("node2", "output", "udp dport 4789 @th,448,16 != 0", "ip daddr 10.77.0.13 udp dport 7946");
        (await lab.OnAsync("node1", "ip", "route", "add", "10.0.0.128/25", "dev", "eth0")).Ok();
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "--subnet", "10.9.0.0/24", "unused")).Ok();
        (await lab.OnAsync("node1", "ip", "address", "add", "10.9.0.129/25", "dev", "eth0")).Ok();
        var sick = await lab.SwarmAsync("node1", "doctor");
        TestContext.Out.WriteLine(sick.Output + sick.Error);
        Assert.That(sick.ExitCode, Is.EqualTo(1));
        Assert.That(sick.Text, Does.Contain("error [checksum] no overlay frames with an offloaded checksum get from node2 to node1 and node3")
            .And.Contain("remedy: on node2: `ethtool -K eth0 ")
            .And.Contain("error [port] no gossip pings succeed from node3 to node2, or back")
            .And.Contain("error [route] node1: the subnet 10.9.0.0/24 of network unused overlaps the address 10.9.0.129/25 of eth0")
            .And.Not.Contain("network ingress overlaps")
            .And.Contain("warning [mtu] the MTU is 1400 from node1 and node2 to node3"));

        await lab.MendAsync("node2");
        (await lab.OnAsync("node1", "ip", "address", "del", "10.9.0.129/25", "dev", "eth0")).Ok();
        (await lab.OnAsync("node3", "ip", "link", "set", "eth0", "mtu", "1500")).Ok();

        // The node's own pass may come between: then it is broken again.
        await LabHarness.UntilAsync(
            async () =>
            {
                (await lab.OnAsync("node2", "ip", "link", "set", "swarm_gwbridge", "down")).Ok();
                return (await lab.SwarmAsync("node1", "doctor", "--repair")).Ok().Lines.Contains("repaired [network] node2: gateway: link swarm_gwbridge was down");
            },
            "a worker is repaired from the manager");
        var well = JsonNode.Parse((await lab.SwarmAsync("node1", "doctor", "--format", "json")).Ok().Text)!;
        Assert.That(((int)well["Nodes"]!, (int)well["Pairs"]!), Is.EqualTo((3, 3)));
        Assert.That(well["Findings"]!.AsArray().Select(finding => (string?)finding!["Check"]), Is.All.AnyOf("disk", "upstream"),
            "this machine's disk is what it is, and a lab has no DNS server");

        async Task DropAsync(string node, string hook, params string[] rules) => (await lab.OnAsync(
            node, "nft", $"add table inet fault; add chain inet fault c {{ type filter hook {hook} priority 0; }}{string.Concat(rules.Select(rule => $"; add rule inet fault c {rule} drop"))}")).Ok();

        Task ShowsAsync(string text, params string[] command) =>
            LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", command)).Text.Contains(text, StringComparison.Ordinal), text);
    }
}
