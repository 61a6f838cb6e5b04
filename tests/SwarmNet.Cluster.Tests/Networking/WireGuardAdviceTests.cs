using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests;

/// <summary>The likeliest mistakes with WireGuard: what the commands say, and that their remedy works.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class WireGuardAdviceTests
{
    private LabHarness _lab = null!;

    [Test]
    public async Task A_refused_join_a_closed_port_and_a_firewall_that_denies_output()
    {
        await using var lab = _lab = await LabHarness.UpAsync(2, "wg-advice", engine: "own");
        try
        {
            (await lab.SwarmAsync("node1", "init", "--wireguard", "--advertise-addr", "10.77.0.11")).Ok();
            await A_refused_join_leaves_no_node();
            await With_its_port_closed_a_join_fails_and_names_that_port();
            await A_firewall_that_denies_output_needs_only_the_two_ports("iptables");
            await A_firewall_that_denies_output_needs_only_the_two_ports("nft");
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    private async Task A_refused_join_leaves_no_node()
    {
        Assert.That((await JoinAsync("manager", "--advertise-addr", "fd77::12")).Error, Does.Contain("must advertise an IPv4 address"));
        await _lab.NodesAsync("node1", ["node1 Ready Leader"]);
    }

    private async Task With_its_port_closed_a_join_fails_and_names_that_port()
    {
        // Over IPv6 the tunnel would come up all the same.
        await ShellAsync("node1", "iptables -A INPUT -p udp --dport 7945 -j DROP; ip -6 address flush dev eth0");
        var join = await JoinAsync("manager");
        Assert.That((join.ExitCode, join.Error.Contains("allow 7945/udp")), Is.EqualTo((1, true)), join.Error);
        await _lab.NodesAsync("node1", ["node1 Ready Leader"]);
        await _lab.AssertNoNetworkLeftAsync("node2");

        var finding = (await FindingsAsync()).Single(one => $"{one["Check"]}" == "firewall");
        await ShellAsync("node1", $"{finding["Cure"]}");
        (await JoinAsync("worker")).Ok();
        await AllIsWellAsync();
    }

    private async Task A_firewall_that_denies_output_needs_only_the_two_ports(string tool)
    {
        await ShellAsync("node2", tool == "iptables"
            ? """
                iptables -A OUTPUT -o lo -j ACCEPT
                iptables -A OUTPUT -p tcp --dport 2377 -j ACCEPT
                iptables -A OUTPUT -p udp --dport 7945 -j ACCEPT
                iptables -P OUTPUT DROP
                """
            : """
                nft 'table inet out { chain c { type filter hook output priority 0; policy drop; }; }'
                for rule in 'oif lo' 'tcp dport 2377' 'udp dport 7945'; do nft add rule inet out c $rule accept; done
                """);
        await AllIsWellAsync();
    }

    private async Task ShellAsync(string host, string script) => (await _lab.OnAsync(host, "sh", "-ec", script)).Ok();

    private async Task<CommandResult> JoinAsync(string role, params string[] flags) => await _lab.SwarmAsync(
        "node2", ["join", "--token", (await _lab.SwarmAsync("node1", "join-token", "-q", role)).Ok().Text, .. flags, "10.77.0.11:2377"]);

    /// <summary>This machine's disk, kernel and DNS server are not the subject.</summary>
    private async Task<List<JsonNode>> FindingsAsync() =>
    [
        .. JsonNode.Parse((await _lab.SwarmAsync("node1", "doctor", "--format", "json")).Text)!["Findings"]!.AsArray().OfType<JsonNode>()
            .Where(finding => $"{finding["Check"]}" is not ("disk" or "kernel" or "upstream")),
    ];

    private async Task AllIsWellAsync()
    {
        List<JsonNode> findings = [];
        await LabHarness.UntilAsync(
            async () => (findings = await FindingsAsync()).Count == 0, "the doctor finds nothing", everyMs: 500,
            state: () => Task.FromResult(string.Join('\n', findings)));
        Assert.That((await _lab.SwarmAsync("node2", "info")).Lines, Does.Contain("  WireGuard: on"));
    }
}
