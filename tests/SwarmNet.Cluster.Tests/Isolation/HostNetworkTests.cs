using SwarmNet.Cluster.Tests.Upgrades;

namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>A host with other links and routes of its own. The neighbour is on a card, and the private network is on a bridge.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable(ParallelScope.All)]
public sealed class HostNetworkTests
{
    private const string BridgedLan = $"""
        sysctl -qw net.ipv4.ip_forward=0
        {ReachSurvey.Neighbours}
        ip address flush dev eth8; ip link add br0 up type bridge; ip link set eth8 master br0; ip address add 198.51.100.1/24 dev br0
        ip netns exec private busybox httpd -p 9999 -h /etc >/dev/null 2>&1
        mkdir /run/sysctl.d; printf 'net.ipv4.ip_forward = 0  # no router\nnet.ipv6.conf.all.forwarding = "1"\n' >/run/sysctl.d/90-own.conf
        """;

    [Test]
    public async Task A_bridge_from_before_stays_unrouted_until_a_forward_rule_names_it()
    {
        await using var lab = await LabHarness.UpAsync(1, "unrouted", "own");
        await OnHostAsync(lab, BridgedLan);
        await lab.InitAsync(1);
        (await lab.SwarmAsync("node1", "run", "--rm", "busybox", "wget", "-q", "-O", "-", "http://198.51.100.2:9999/passwd")).Ok();
        Assert.That(await IsRoutedAsync(lab), Is.False);

        await lab.KillAsync("node1");
        await OnHostAsync(lab, "nft flush ruleset");
        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(async () => !await IsRoutedAsync(lab), "the next daemon remembers the bridge");

        await OnHostAsync(lab, "iptables -w -A FORWARD -i eth7 -o br0 -j ACCEPT");
        await LabHarness.UntilAsync(() => IsRoutedAsync(lab), "the rule opens the way");
        await OnHostAsync(lab, "iptables -w -D FORWARD -i eth7 -o br0 -j ACCEPT; iptables -w -A FORWARD -i eth9 -o br0 -j ACCEPT");
        await LabHarness.UntilAsync(async () => !await IsRoutedAsync(lab), "another link's rule does not");
    }

    [Test]
    public async Task An_upgrade_cuts_no_way_and_doctor_names_it()
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(await EarlierRelease.BuildAsync(), 1, "routed-old");
        await OnHostAsync(lab, BridgedLan + "\nrm /run/sysctl.d/90-own.conf");
        await lab.InitAsync(1);
        await lab.ServeAsync("node1", "web", "1/1", "-p", "80:80", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        Assert.That(await IsRoutedAsync(lab), "the latest release routes into the bridge");

        // As after a boot, forwarding is off at the second start.
        foreach (var before in (string[])["true", "sysctl -qw net.ipv4.ip_forward=0"])
        {
            (await lab.LabAsync(60, "stop", "node1")).Ok();
            await OnHostAsync(lab, before);
            await lab.StartAsync("node1");
            await LabHarness.UntilAsync(IsNamedAsync, "the doctor names the bridge");
            await LabHarness.UntilAsync(() => IsRoutedAsync(lab), "the way is still open");
        }

        await OnHostAsync(lab, "iptables -w -A FORWARD -i eth7 -o br0 -j DROP");
        await LabHarness.UntilAsync(async () => !await IsNamedAsync(), "a rule ends the warning");

        async Task<bool> IsNamedAsync() => (await lab.SwarmAsync("node1", "doctor")).Text.Contains("the link br0: the host routes");
    }

    [Test]
    public async Task Containers_run_beside_a_VPN_that_routes_all_private_ranges([Values("main", "100")] string table)
    {
        await using var lab = await LabHarness.UpAsync(1, $"vpn-{table}", "own");
        await OnHostAsync(lab, $"""
            {ReachSurvey.Neighbours}
            ip netns exec private busybox httpd -p 9999 -h /etc >/dev/null 2>&1
            for range in 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16; do
                ip route add $range via 192.0.2.2 table {table}
                [ {table} = main ] || ip rule add to $range lookup {table}
            done
            [ {table} = main ] || ip rule add to 10.77.0.0/24 lookup main
            """);
        await lab.InitAsync(1);
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "--attachable", "wide")).Ok();
        (await lab.SwarmAsync("node1", "network", "create", "chosen")).Ok();
        (await lab.SwarmAsync("node1", "network", "create", "--subnet", "192.168.77.0/24", "given")).Ok();
        await lab.ServeAsync("node1", "web", "1/1", "--network", "wide", "-p", "80:80", "busybox", "httpd", "-f", "-h", "/etc");
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("outside", "curl", "-sf", "-m", "2", "http://10.77.0.11/hostname")).ExitCode == 0,
                "the mesh answers");
        foreach (var network in (string[])["bridge", "wide", "chosen", "given"])
        {
            (await lab.SwarmAsync(
                "node1", "run", "--rm", "--network", network, "busybox", "timeout", "5", "wget",
                    "-qO-", "http://198.51.100.2:9999/passwd")).Ok();
        }

        Assert.That((await lab.SwarmAsync("node1", "doctor")).Text, Does.Not.Contain("error [route]").And.Not.Contain("error [network]"));
    }

    [Test]
    public async Task Only_a_container_on_a_network_with_IPv6_reaches_IPv6_hosts()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "egress6", engine: "own");
        (await lab.OnAsync("outside", "sh", "-c", "busybox httpd -p 9999 -h /etc >/dev/null 2>&1")).Ok();
        await OnHostAsync(lab, "ip6tables -w -P FORWARD DROP");
        string[] request = ["timeout", "5", "wget", "-qO-", "http://[fd77::1]:9999/passwd"];
        foreach (var (network, flag) in new[] { ("four", "--ipv6=false"), ("six", "--ipv6") })
        {
            (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "--attachable", flag, network)).Ok();
            await lab.ServeAsync("node1", network, "1/1", "--network", network, "--stop-signal", "KILL", "busybox", "sleep", "1d");
            var standalone = await lab.SwarmAsync("node1", ["run", "--rm", "--network", network, "busybox", .. request]);
            Assert.That(new[] { standalone, await lab.InServiceAsync(network, request) }.Select(one => one.ExitCode == 0),
                Is.All.EqualTo(network == "six"));
        }

        await lab.KillAsync("node1");
        await lab.StartAsync("node1");
        await lab.ReplicasAsync("six", "1/1");
        (await lab.InServiceAsync("six", request)).Ok();
    }

    private static async Task<bool> IsRoutedAsync(LabHarness lab) =>
        (await lab.OnAsync("node1", "ip", "netns", "exec", "neighbour", "curl", "-sf", "-m", "2", "http://198.51.100.2:9999/passwd"))
            .ExitCode == 0;

    private static async Task OnHostAsync(LabHarness lab, string script) => (await lab.OnAsync("node1", "sh", "-ec", script)).Ok();
}
