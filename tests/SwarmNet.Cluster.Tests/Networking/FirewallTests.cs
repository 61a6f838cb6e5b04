using System.Text.Json.Nodes;
using NUnit.Framework.Interfaces;

namespace SwarmNet.Cluster.Tests;

/// <summary>One host with a published service, whose firewall changes under it. The tests run one after the other.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class FirewallTests
{
    private const string Mesh = "10.77.0.11:8080";
    private const string Mesh6 = "[fd77::11]:8080";
    private const string HostPort = "10.77.0.11:8081";
    private const string Outside = "10.77.0.1";

    private LabHarness _lab = null!;
    private string _task = "";

    [OneTimeSetUp]
    public async Task StartSwarm()
    {
        _lab = await LabHarness.SwarmAsync(1, "firewall", engine: "own");
        await RunAsync("busybox httpd -p 9999 -h /proc/sys/kernel >/dev/null 2>&1", "outside");
        await LabHarness.UntilAsync(
            async () => (await RunAsync("iptables -w -S; ip6tables -w -S")).Split("-N DOCKER-USER").Length == 3,
            "a fresh host has DOCKER-USER in both families");
        await DeployAsync();
    }

    [TearDown]
    public async Task RemoveFirewalls()
    {
        if (TestContext.CurrentContext.Result.Outcome.Status == TestStatus.Failed)
        {
            TestContext.Out.WriteLine(await RulesAsync());
            await _lab.ReportAsync();
        }

        await RunAsync("""
            for table in 'ip filter' 'ip6 filter' 'inet host'; do nft "add table $table; delete table $table"; done
            for family in ip ip6; do
                ! grep -q filter /proc/net/${family}_tables_names ||
                    printf '*filter\n:FORWARD ACCEPT\nCOMMIT\n' | ${family}tables-legacy-restore
            done
            """);
    }

    [OneTimeTearDown]
    public async Task StopSwarm() => await _lab.DisposeAsync();

    [Test]
    public async Task Doctor_names_a_failure_to_create_DOCKER_USER_until_a_later_attempt_succeeds()
    {
        await using var lab = await LabHarness.UpAsync(1, "userchain", engine: "own");
        await ReplaceIptablesAsync("/bin/false");
        (await lab.LabAsync(120, "stop", "node1")).Ok();
        (await lab.LabAsync(120, "start", "node1")).Ok();
        await lab.InitAsync(1);
        await LabHarness.UntilAsync(IsReportedAsync, "the failure is reported");

        var onlyIPv4 = Path.Combine(lab.Folder, "only-ipv4");
        await File.WriteAllTextAsync(onlyIPv4, """
            #!/bin/sh
            [ "${0##*/}" != ip6tables ] && exec /usr/sbin/xtables-legacy-multi "${0##*/}" "$@"
            """);
        File.SetUnixFileMode(onlyIPv4, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await ReplaceIptablesAsync(onlyIPv4);
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "iptables-legacy", "-w", "-X", "DOCKER-USER")).ExitCode == 0,
            "the chain for IPv4 is created, and an administrator deletes it");

        await ReplaceIptablesAsync("/usr/sbin/xtables-legacy-multi");
        await LabHarness.UntilAsync(async () => !await IsReportedAsync(), "the problem ends");
        (await lab.OnAsync("node1", "ip6tables-legacy", "-w", "-S", "DOCKER-USER")).Ok();
        Assert.That((await lab.OnAsync("node1", "iptables-legacy", "-w", "-S")).Ok().Text, Does.Not.Contain("DOCKER-USER"));

        async Task ReplaceIptablesAsync(string program) =>
            (await lab.OnAsync("node1", "mount", "--bind", program, "/usr/sbin/xtables-nft-multi")).Ok();

        async Task<bool> IsReportedAsync() => (await lab.SwarmAsync("node1", "doctor")).Text.Contains("the chain DOCKER-USER");
    }

    [Test]
    public async Task Doctor_names_a_rule_in_DOCKER_USER_that_misses_its_published_port()
    {
        await WorksAsync();
        await RunAsync("iptables -w -N DOCKER-USER || true; iptables -w -I DOCKER-USER -p tcp --dport 8080 -j REJECT");
        await LabHarness.UntilAsync(async () => (await FindingsAsync()).Count > 0, "the rule is reported");
        var (text, cure) = (await FindingsAsync()).Single();
        Assert.That(text, Does.Contain("-A DOCKER-USER -p tcp -m tcp --dport 8080"));

        await RunAsync($"iptables -w -R DOCKER-USER 1 -p tcp {cure.Split('"')[1]} -j REJECT");
        await LabHarness.UntilAsync(async () => (await FindingsAsync()).Count == 0 && !await AnswersAsync(Mesh), "the rule applies");
    }

    [TestCase("nft")]
    [TestCase("legacy")]
    public async Task Traffic_passes_a_final_REJECT_and_the_administrators_rules_stay_in_force(string backend)
    {
        var (v4, v6) = ($"iptables-{backend} -w", $"ip6tables-{backend} -w");
        await RunAsync($"{v4} -A FORWARD -j REJECT --reject-with icmp-host-prohibited; {v6} -A FORWARD -j REJECT");
        await WorksAsync();
        Assert.That(await FindingsAsync(), Is.Empty);

        // A reload, with a rule of the administrator's against egress.
        await RunAsync($"{v4} -F; {v4} -X; {v4} -A FORWARD -p tcp --dport 9999 -j REJECT; {v4} -A FORWARD -j REJECT");
        await LabHarness.UntilAsync(async () => await AnswersAsync(Mesh) && !await HasEgressAsync(), "only egress is rejected");
        Assert.That(await FindingsAsync(), Is.Empty);
    }

    [TestCase("nft")]
    [TestCase("legacy")]
    public async Task Rules_in_DOCKER_USER_apply_on_a_host_without_Docker(string backend)
    {
        var iptables = $"iptables-{backend} -w";
        await RunAsync($"{iptables} -N DOCKER-USER || true; {iptables} -A DOCKER-USER -p tcp --dport 9999 -j REJECT");
        await LabHarness.UntilAsync(async () => await AnswersAsync(Mesh) && !await HasEgressAsync(), "only egress is rejected");
        await RunAsync($"{iptables} -A DOCKER-USER -p tcp -j REJECT");
        Assert.That(await AnswersAsync(Mesh), Is.False);
        await RunAsync($"{iptables} -F DOCKER-USER");
        await WorksAsync();
    }

    [Test]
    public async Task Our_rules_after_a_REJECT_move_before_it()
    {
        await RunAsync("""
            iptables-nft-restore <<END
            *filter
            -A FORWARD -j REJECT
            -A FORWARD -i swgw+ -o docker0 -j RETURN
            -A FORWARD -i swgw+ -j ACCEPT
            COMMIT
            END
            """);
        await WorksAsync();
        Assert.That(await RunAsync("iptables-nft -S FORWARD | tail -n 1"), Does.StartWith("-A FORWARD -j REJECT"));
    }

    [TestCase("inet host", "through")]
    [TestCase("ip filter", "forward")]
    [TestCase("ip filter", "FORWARD")]
    public async Task Traffic_passes_a_default_drop_nftables_chain_also_after_the_ruleset_is_reloaded(string table, string chain)
    {
        for (var load = 0; load < 2; load++)
        {
            await RunAsync($$"""
                nft 'flush ruleset; table {{table}} { chain {{chain}} { type filter hook forward priority 0; policy drop
                    ct state vmap { invalid : drop, established : accept }; }; }'
                """);
            await WorksAsync();
        }

        Assert.That(await FindingsAsync(), Is.Empty);
    }

    [TestCase("iptables-nft -I FORWARD -i eth0 -j DROP", "chain FORWARD of iptables-nft blocks egress and published ports")]
    [TestCase(
        "iptables-nft -N DOCKER-USER || true; iptables-nft -A DOCKER-USER -j DROP; iptables-nft -I FORWARD -j DOCKER-USER",
        "chain FORWARD of iptables-nft blocks egress and published ports")]
    [TestCase(
        "nft 'table inet host { chain c { type filter hook forward priority 0; oifname eth0 reject; }; }'",
        "chain c of nftables table inet host blocks egress and published ports")]
    [TestCase(
        "iptables-nft -A INPUT -i lo -j ACCEPT; iptables-nft -A INPUT -m state --state NEW -j REJECT",
        "chain INPUT of iptables-nft blocks 2377/tcp, 4789/udp, 7946/tcp and 7946/udp from other nodes")]
    [TestCase(
        "nft 'table inet host { chain c { type filter hook input priority 0; policy drop; iif lo accept; meta l4proto tcp accept; }; }'",
        "chain c of nftables table inet host blocks 4789/udp and 7946/udp from other nodes")]
    public async Task Doctor_names_the_chain_that_blocks_and_its_commands_open_it(string firewall, string text)
    {
        await RunAsync(firewall);
        var closesPorts = firewall.Contains("-A INPUT", StringComparison.Ordinal);
        await LabHarness.UntilAsync(async () => (await FindingsAsync()).Count == (closesPorts ? 3 : 1), "all findings are there");
        var findings = (await FindingsAsync()).ToLookup(finding => finding.Text.Contains("the host's firewall closes it"));
        Assert.That(findings[false].Select(finding => finding.Text), Is.EqualTo(new[] { $"node1: the {text}" }));
        Assert.That(closesPorts && (await AnswersAsync(Mesh) || await AnswersAsync(HostPort)), Is.False);
        await RunAsync(
            string.Join("; ", findings[true].Select(finding => finding.Cure.Split('`')[1]).Append(findings[false].Single().Cure)));
        await WorksAsync();
        await LabHarness.UntilAsync(async () => (await FindingsAsync()).Count == 0, "nothing is found");
    }

    [Test]
    public async Task Routes_and_addresses_that_are_flushed_come_back_and_every_link_has_a_MAC_address_that_udev_keeps()
    {
        await RunAsync("""
            for link in $(ip -br link | grep -oE '^(swgw|swarm_)[^ @]*'); do
                ip -4 addr flush dev $link; ip route flush table all dev $link
            done
            for priority in $(ip rule | cut -d: -f1 | grep -vxE '0|32766|32767'); do ip rule del priority $priority; done
            """);
        await WorksAsync();

        // 3 is NET_ADDR_SET.
        var types = await RunAsync("unshare --mount sh -ec 'mount -t sysfs sysfs /sys; cat /sys/class/net/sw*/addr_assign_type'");
        Assert.That(types.Split('\n'), Has.Length.AtLeast(3).And.All.EqualTo("3"));
    }

    [Test]
    public async Task Leaving_removes_our_rules_from_every_firewall_and_no_others()
    {
        await RunAsync("""
            for program in iptables-nft ip6tables-nft iptables-legacy ip6tables-legacy; do $program -w -A FORWARD -j REJECT; done
            nft 'table inet host { chain c { type filter hook forward priority 0; policy drop; }; }'
            """);
        await WorksAsync();
        (await _lab.SwarmAsync("node1", "leave", "--force")).Ok();
        var rules = await RulesAsync();
        Assert.That(rules, Does.Not.Contain("swgw").And.Not.Contain("swarm"));
        Assert.That(rules, Does.Contain("policy drop").And.Contain("-A FORWARD -j REJECT"));

        // This time the firewalls are there first.
        (await _lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        await DeployAsync();
        await WorksAsync();
    }

    private async Task DeployAsync()
    {
        await _lab.ServeAsync(
            "node1", "web", "1/1", "-p", "8080:80", "-p", "mode=host,published=8081,target=80", "--stop-signal", "KILL",
            "busybox", "httpd", "-f", "-h", "/etc");
        var id = (await _lab.SwarmAsync("node1", "ps", "-q")).Ok().Text;
        _task = (await _lab.SwarmAsync("node1", "inspect", "--format", "{{.State.Pid}}", id)).Ok().Text;
    }

    private async Task<string> RunAsync(string script, string host = "node1") => (await _lab.OnAsync(host, "sh", "-ec", script)).Ok().Text;

    private Task<string> RulesAsync() => RunAsync("nft list ruleset; iptables-legacy-save; ip6tables-legacy-save");

    private async Task<bool> AnswersAsync(string address) =>
        (await _lab.OnAsync("outside", "curl", "-sf", "-m", "2", $"http://{address}/hostname")).ExitCode == 0;

    private async Task<bool> HasEgressAsync() =>
        (await _lab.OnAsync("node1", "nsenter", "-n", "-t", _task, "curl", "-s", "-m", "2", $"http://{Outside}:9999/")).ExitCode == 0;

    private Task WorksAsync() => LabHarness.UntilAsync(
        async () => await AnswersAsync(Mesh) && await AnswersAsync(Mesh6) && await AnswersAsync(HostPort) && await HasEgressAsync(),
        "published ports answer and the task has egress");

    private async Task<List<(string Text, string Cure)>> FindingsAsync() =>
    [
        .. JsonNode.Parse((await _lab.SwarmAsync("node1", "doctor", "--format", "json")).Text)!["Findings"]!.AsArray()
            .Where(finding => (string?)finding!["Check"] == "firewall")
            .Select(finding => ((string)finding!["Text"]!, (string)finding["Cure"]!)),
    ];
}
