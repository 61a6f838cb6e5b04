namespace SwarmNet.Cluster.Tests;

/// <summary>
/// A manager, and two workers that may hold the address. Their claims go to a file, which stands for a cloud provider. The output is
/// compared with the guide's. It runs alone, because a daemon that is starved for 1.5 s loses the address.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class FloatingFaultTests
{
    private const string Address = "10.77.0.99";

    private static readonly string[] s_nodes = ["node1", "node2", "node3"];

    private LabHarness _lab = null!;

    private string Claims => Path.Combine(_lab.Folder, "claims");

    [Test]
    public async Task The_address_stays_with_a_member_that_can_serve_it()
    {
        await using var lab = _lab = await LabHarness.UpAsync(3, "float-faults");
        Func<Task>[] steps =
        [
            StartAsync, A_holder_whose_tunnel_is_blocked_gives_way, The_address_follows_a_host_mode_proxy,
            A_claim_of_a_node_that_has_died_is_undone, The_address_is_no_source_on_a_host_without_a_subnet,
            A_removed_node_loses_the_address_and_the_key,
        ];
        foreach (var step in steps)
        {
            Note(step.Method.Name);
            await step();
        }
    }

    private static void Note(string text) => TestContext.Out.WriteLine($"{DateTime.UtcNow:HH:mm:ss.f} {text}");

    private async Task StartAsync()
    {
        var command = Path.Combine(_lab.Folder, "claim");
        await File.WriteAllTextAsync(command, $"#!/bin/sh\nhostname >>{Claims}\n");
        File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        foreach (var node in s_nodes)
        {
            await File.WriteAllTextAsync(
                Path.Combine(_lab.Folder, node, "etc", "daemon.json"),
                $$"""{"floating-address-command": "{{command}}", "metrics-addr": ":9323"}""");
            (await _lab.LabAsync(60, "stop", node)).Ok();
            await _lab.StartAsync(node);
        }

        await _lab.InitAsync(3);
        await ServeAsync("web", "8080:80", "node1");
        var output = await RunAsync("update", "--floating-address", Address, "--floating-constraint", "node.hostname==node2");
        Assert.That(output.Split('\n'), Is.EqualTo(GuideBlock("is held by")));
        await RunAsync("update", "--floating-constraint", "node.role==worker");
        await _lab.PageAsync($"http://{Address}:8080/", "web");
        await MetricAsync("held", 1);
    }

    private async Task A_holder_whose_tunnel_is_blocked_gives_way()
    {
        await DropAsync("node2", 4789);
        await HolderAsync("node3");
        await _lab.PageAsync($"http://{Address}:8080/", "web");
        await WhyAsync("node2", "through its tunnel");
        await MetricAsync("problems", 1);
        await _lab.MendAsync("node2");
        await MetricAsync("problems", 0);
    }

    private async Task The_address_follows_a_host_mode_proxy()
    {
        await ServeAsync("proxy", "mode=host,published=80,target=80", "node1");
        await WhyAsync("proxy", "host-mode port");
        await RunAsync(
            "service", "update", "-d", "--constraint-rm", "node.hostname==node1", "--constraint-add", "node.hostname==node2", "proxy");
        await HolderAsync("node2");
        await _lab.PageAsync($"http://{Address}/", "proxy");
    }

    private async Task A_claim_of_a_node_that_has_died_is_undone()
    {
        await LastClaimAsync("node2");
        await DropAsync("node3", 7948);
        await LastClaimAsync("node3");
        await _lab.KillAsync("node3");
        await LastClaimAsync("node2");
        await _lab.StartAsync("node3");
        await _lab.MendAsync("node3");
        await HolderAsync("node2");

        Task LastClaimAsync(string node) =>
            LabHarness.UntilAsync(async () => (await File.ReadAllLinesAsync(Claims))[^1] == node, $"{node} has claimed last");
    }

    private async Task The_address_is_no_source_on_a_host_without_a_subnet()
    {
        const string Change = "ip address add 10.77.0.12/32 dev eth0 && ip address del 10.77.0.12/24 dev eth0 "
            + "&& ip route replace 10.77.0.0/24 dev eth0";
        (await _lab.OnAsync("node2", "sh", "-c", Change)).Ok();
        await LabHarness.UntilAsync(
            async () => (await _lab.OnAsync("node2", "ip", "route", "get", "10.77.0.1")).Output.Contains("src 10.77.0.12 "),
            "node2 sends from its own address");
        await HolderAsync("node2");
        await _lab.PageAsync($"http://{Address}/", "proxy");
        await _lab.PageAsync($"http://{Address}:8080/", "web");
    }

    private async Task A_removed_node_loses_the_address_and_the_key()
    {
        var key = await KeyAsync("node2");
        await RunAsync("node", "rm", "--force", "node2");
        await HolderAsync("node3");
        await LabHarness.UntilAsync(
            async () => !File.Exists(PlanOf("node2")) && await KeyAsync("node3") != key, "node2 has no key, and node3 has a new one");
        await _lab.PageAsync($"http://{Address}:8080/", "web");

        // A holder that leaves would hand the address to any host that still wanted it.
        await RunAsync("update", "--floating-address", "");
        await HolderAsync("");

        string PlanOf(string node) => Path.Combine(_lab.Folder, node, "state", "swarm", "floating.pb");

        async Task<string> KeyAsync(string node) =>
            Protocol.FloatingPlan.Parser.ParseFrom(await File.ReadAllBytesAsync(PlanOf(node))).Key.ToBase64();
    }

    /// <summary>The lines of the guide's block of output that has these words, with the lab's address.</summary>
    private static string[] GuideBlock(string words) => File.ReadAllText(Path.Combine(LabHarness.Repository, "docs", "reference", "floating-address.md"))
        .Replace("192.0.2.10", Address).Split("```text\n").Skip(1).Select(rest => rest.Split("\n```")[0])
        .First(block => block.Contains(words)).Split('\n');

    private Task WhyAsync(string subject, string words)
    {
        var said = "";
        return LabHarness.UntilAsync(
            async () =>
            {
                said = (await _lab.SwarmAsync("node1", "why", subject)).Output;
                return GuideBlock(words).All(said.Contains);
            },
            $"why {subject} prints what the guide shows", everyMs: 1000, state: () => Task.FromResult(said));
    }

    private Task MetricAsync(string name, int value) => LabHarness.UntilAsync(
        async () => (await _lab.OnAsync("outside", "curl", "-s", "http://10.77.0.11:9323/metrics")).Lines.Any(line =>
            line.StartsWith($"swarmnet_floating_address_{name}{{", StringComparison.Ordinal) && line.Contains($"\"{Address}\"}} {value}")),
        $"the metric {name} is {value}", everyMs: 1000);

    private Task ServeAsync(string name, string port, string node) => _lab.ServeAsync(
        "node1", name, "1/1", "-p", port, "--constraint", $"node.hostname=={node}", "--stop-signal", "KILL",
        "busybox", "sh", "-c", $"echo {name} >/var/www/index.html; exec httpd -f -h /var/www");

    private async Task DropAsync(string node, int port) => (await _lab.OnAsync(node, "nft", $$"""
        add table inet fault; add chain inet fault i { type filter hook input priority -400; udp dport {{port}} drop; };
        add chain inet fault o { type filter hook output priority -400; udp dport {{port}} drop; }
        """.ReplaceLineEndings(" "))).Ok();

    /// <summary>Waits until only this host's kernel has the address; none's for an empty name.</summary>
    private async Task HolderAsync(string expected)
    {
        await LabHarness.UntilAsync(
            () => Task.FromResult(string.Join(' ', s_nodes.Where(Holds)) == expected), $"the holder is \"{expected}\"",
            state: async () => (await _lab.SwarmAsync("node1", "why")).Output);
        Note($"the holder is \"{expected}\"");

        bool Holds(string node) => File.ReadAllText($"/proc/{_lab.DaemonPid(node)}/net/fib_trie").Contains(Address);
    }

    private async Task<string> RunAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok().Text;
}
