using SwarmNet.Cluster.Tests.Layouts;
using SwarmNet.Cluster.Tests.Upgrades;
using static SwarmNet.Cluster.Tests.Isolation.PortSurvey;

namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>Real firewalls decide who reaches published ports. The oracle is a plain server on the same host.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable(ParallelScope.All)]
public sealed class HostFirewallTests
{
    // A rejection may be answered with silence, because the kernel limits the rate of ICMP errors.
    private const string Unlimited = "sysctl -qw net.ipv4.icmp_ratemask=0 net.ipv6.icmp.ratelimit=0";

    private const string Firewalld = """
        mkdir -p /run/dbus
        dbus-daemon --system --fork --nopidfile >/dev/null 2>&1
        setsid firewalld --nofork --nopid >/run/firewalld.log 2>&1 &
        until firewall-cmd --state; do kill -0 $! || { cat /run/firewalld.log; exit 1; }; sleep 0.5; done
        """;

    private const string Fail2ban = """
        rm -f /etc/fail2ban/jail.d/*; touch /run/site.log; mkdir -p /run/fail2ban
        printf '[Definition]\ndbfile = None\n' >/etc/fail2ban/fail2ban.local
        printf '[site]\nenabled = true\nfilter = sshd\nbackend = polling\nlogpath = /run/site.log\nport = 8080:8083\nprotocol = tcp,udp\n' \
            >/etc/fail2ban/jail.local
        fail2ban-client start >/dev/null 2>&1
        """;

    private static readonly string[] s_friends = [Friend, Friend6];

    [Test]
    public async Task Each_client_gets_from_a_published_port_what_it_gets_from_a_plain_server(
        [Values("ufw", "firewalld", "nft", "iptables-nft", "iptables-legacy", "fail2ban")] string firewall)
    {
        await using var lab = await LabHarness.SwarmAsync(1, $"wall-{firewall[..2]}{firewall[^3..]}", engine: "own");
        using var survey = new PortSurvey(lab);
        await survey.DeployAsync();
        await RunAsync(lab, "nft", Unlimited);
        Assert.That(
            (await lab.OnAsync("node1", "nft", "list", "tables")).Ok().Text, Does.Not.Match("swarmnet_input"), "without a firewall");
        foreach (var (commands, expected) in StepsOf(firewall))
        {
            await RunAsync(lab, firewall, commands);
            await AssertLikePlainAsync(survey, expected, commands);
            var own = await lab.OnAsync("node1", "bash", "-c", "timeout 5 head -c 1 </dev/tcp/10.77.0.11/8080 | wc -c");
            Assert.That(own.Text, Is.EqualTo("1"), "the host's own programs");
        }
    }

    [Test]
    public async Task The_latest_release_leaks()
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(await EarlierRelease.BuildAsync(), 1, "wall-old");
        await lab.InitAsync(1);
        using var survey = new PortSurvey(lab);
        await survey.DeployAsync();
        await lab.UfwAsync("node1", "ufw --force enable");
        await LabHarness.UntilAsync(
            async () => await survey.CompareAsync() is ("silent silent", { Count: >= 16 }), "the published ports stay open");
    }

    [Test]
    public async Task A_rate_limit_counts_once_and_nothing_opens_while_the_daemon_is_down()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "wall-down", engine: "own");
        using var survey = new PortSurvey(lab);
        await survey.DeployAsync();
        await lab.UfwAsync("node1", "ufw default deny outgoing; ufw limit 8080/tcp; ufw allow 8081/tcp; ufw --force enable");
        await LabHarness.UntilAsync(
            async () => await survey.AskAsync(8081) == Served && await survey.AskAsync(8082) != Served, "ufw holds");
        await lab.KillAsync("node1");
        await lab.UfwAsync("node1", "ufw reload");

        List<string> limited = [];
        for (var i = 0; i < 6; i++)
        {
            limited.Add(await survey.AskAsync(8080));
        }

        Assert.That(limited, Is.EqualTo(Enumerable.Repeat(Served, 5).Append("refused")));
        Assert.That((await survey.AskAsync(8081), await survey.AskAsync(8082)), Is.EqualTo((Served, "silent")));

        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), """{"ports-bypass-firewall": true}""");
        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(async () => await survey.AskAsync(8082) == Served, "the setting gives Docker's behaviour");
    }

    [Test]
    public async Task A_deployment_why_and_doctor_print_the_command_that_opens_a_port([Values("ufw", "firewalld", "nft")] string firewall)
    {
        await using var lab = await LabHarness.SwarmAsync(1, $"open-{firewall[..3]}", engine: "own");
        await RunAsync(lab, firewall, StepsOf(firewall)[0].Commands);
        var created = (await lab.SwarmAsync(
            "node1", "service", "create", "-q", "--no-resolve-image", "--name", "web", "-p", "8080:80", "busybox", "httpd", "-f")).Ok();
        var warning = created.Error.Trim();
        Assert.That(warning, Does.StartWith("warning: node1: port 8080/tcp of service web: the host's firewall closes it"));
        var remedy = warning.Split("; ", 2)[1];
        Assert.That((await lab.SwarmAsync("node1", "why", "web")).Ok().Text, Does.Contain(remedy));
        Assert.That(
            (await lab.SwarmAsync("node1", "doctor")).Text, Does.Contain("warning [firewall] node1: port 8080").And.Contain(remedy));
        Assert.That(await AnswersAsync(lab, "10.77.0.11:8080"), Is.False);
        var container = (await lab.DockerAsync("node1", "create", "-p", "8081:80", "-p", "127.0.0.1:8082:80", "busybox", "true")).Ok();
        Assert.That(container.Error, Does.Contain("port 8081/tcp of container").And.Not.Contain("8082"));

        await RunAsync(lab, firewall, string.Join("; ", remedy.Split('`').Where((_, index) => index % 2 == 1)));
        await LabHarness.UntilAsync(
            async () => await AnswersAsync(lab, "10.77.0.11:8080")
                && !(await lab.SwarmAsync("node1", "why", "web")).Text.Contains("firewall"),
            "the port is open");
    }

    [Test]
    public async Task An_upgrade_behind_a_firewall_loses_no_request_and_doctor_names_the_port([Values("ufw", "firewalld")] string firewall)
    {
        string[] hosts = ["node1", "node2"];
        await using var lab = await LabHarness.UpOfReleaseAsync(await EarlierRelease.BuildAsync(), 2, $"kept-{firewall[..3]}");
        foreach (var host in hosts)
        {
            await RunAsync(lab, firewall, host: host, commands: firewall == "ufw"
                ? "ufw allow 2377/tcp; ufw allow 7946; ufw allow 4789/udp; ufw deny 8082/tcp; ufw --force enable"
                : $"{Firewalld}\nfirewall-cmd --add-service docker-swarm; firewall-cmd --add-rich-rule='{Rich(8082, "tcp")} reject'");
        }

        await lab.InitAsync(2);
        string[] server = ["--stop-signal", "KILL", "busybox", "httpd", "-f", "-h", "/var/www"];
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "demo")).Ok();
        await lab.ServeAsync("node1", "web", "2/2", ["--mode", "global", "--network", "demo", "-p", "8080:80", "-p", "8082:80",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -h /var/www"]);
        await lab.ServeAsync(
            "node1", "client", "2/2", "--mode", "global", "--network", "demo", "busybox", "sh", "-c", RequestLoad.Client("web"));
        await lab.ServeAsync(
            "node1", "direct", "1/1", ["--constraint", "node.hostname==node1", "-p", "mode=host,published=8081,target=80", .. server]);
        (await lab.SwarmAsync("node2", ["run", "-d", "-p", "8084:80", .. server])).Ok();
        await Task.WhenAll(hosts.Select(host => lab.AnswerersAsync($"http://10.77.0.1{host[^1]}:8080/", 2)));

        await using var load = new RequestLoad(lab, 2);
        foreach (var host in hosts.Reverse())
        {
            await RestartAsync(lab, host);
        }

        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "doctor")).Text
                .Contains("error [firewall] node1 and node2: port 8080/tcp of service web"),
            "the doctor names the port");
        await LabHarness.UntilAsync(
            () => Task.FromResult(File.ReadAllText(Path.Combine(lab.Folder, "node2", "state", "kept-open.json")).Contains("8081/tcp")),
            "the worker knows the other node's port");
        await RestartAsync(lab, "node2");
        var (mesh, vip) = await load.StopAsync(hosts);
        Assert.That(Math.Min(mesh.Count, vip.Count), Is.GreaterThan(10));
        Assert.That(mesh.Concat(vip).Where(line => line != "ok"), Is.Empty);

        (await lab.SwarmAsync("node1", "service", "update", "-q", "--no-resolve-image", "--publish-add", "8083:80",
            "--constraint-rm", "node.hostname==node1", "--constraint-add", "node.hostname==node2", "direct")).Ok();
        Assert.That(
            await Task.WhenAll(new[] { 8081, 8082, 8083, 8084 }.Select(port => AnswersAsync(lab, $"10.77.0.12:{port}"))),
            Is.EqualTo([true, false, false, true]), "the port that moved, the denied one, the new one and the container's");
        var task = (await lab.SwarmAsync("node1", "ps", "-q", "--filter", "name=^client")).Ok().Text;
        (await lab.SwarmAsync("node1", "exec", task, "timeout", "5", "wget", "-q", "-O", "-", "http://10.77.0.12:8082/")).Ok();

        await RunAsync(lab, firewall, host: "node2", commands: firewall == "ufw"
            ? "ufw allow 8080/tcp; ufw deny from 10.77.0.1 to any port 8081; ufw deny 8084/tcp"
            : "firewall-cmd --add-port 8080/tcp; "
                + $"firewall-cmd --add-rich-rule='{Rich(8081, "tcp")} reject'; firewall-cmd --add-rich-rule='{Rich(8084, "tcp")} reject'");
        await LabHarness.UntilAsync(
            async () => !await AnswersAsync(lab, "10.77.0.12:8081") && !await AnswersAsync(lab, "10.77.0.12:8084")
                && (await lab.SwarmAsync("node1", "doctor")).Text.Contains("error [firewall] node1: port 8080/tcp"),
            "the administrator's rules hold");
        await RunAsync(lab, firewall, firewall == "ufw" ? "ufw delete allow 8080/tcp" : "firewall-cmd --remove-port 8080/tcp", "node2");
        await LabHarness.UntilAsync(async () => !await AnswersAsync(lab, "10.77.0.12:8080"), "a port that was decided is kept no longer");
    }

    private static string Rich(object ports, string protocol, string? source = null) => "rule "
        + (source is null ? "" : $"family=ipv{(source.Contains(':', StringComparison.Ordinal) ? 6 : 4)} source address={source} ")
        + $"port port={ports} protocol={protocol}";

    /// <summary>Each step's commands, and what the stranger and the friend then get from the plain server.</summary>
    private static (string Commands, string Expected)[] StepsOf(string firewall) => firewall switch
    {
        "ufw" =>
        [
            ("ufw --force enable", "silent silent"),
            (ForEach((friend, protocol) => $"ufw allow in on eth0 from {friend} to any port 8080:8083 proto {protocol}"), "silent served"),
            ("ufw default reject incoming; ufw reload", "refused served"),
            ($"ufw allow 8080:8083/tcp; ufw allow 8080:8083/udp; ufw prepend deny from {Friend}; ufw prepend deny from {Friend6}",
                "served silent"),
            ("ufw disable", "served served"),
        ],
        "firewalld" =>
        [
            (Firewalld, "refused refused"),
            (ForEach((friend, protocol) => $"firewall-cmd --add-rich-rule='{Rich("8080-8083", protocol, friend)} accept'"),
                "refused served"),
            ("firewall-cmd --permanent --add-port 8080-8083/tcp --add-port 8080-8083/udp; firewall-cmd --reload", "served served"),
            ($"firewall-cmd --zone drop --add-source {Friend} --add-source {Friend6}", "served silent"),
        ],
        "fail2ban" =>
        [
            ($"{Fail2ban}\nfail2ban-client set site banip {Friend} {Friend6}", "served refused"),
            ($"fail2ban-client set site unbanip {Friend} {Friend6}", "served served"),
        ],
        "nft" =>
        [
            (Ruleset(""), "silent silent"),
            (Ruleset($"ip saddr {Friend} th dport 8080-8083 accept; ip6 saddr {Friend6} th dport 8080-8083 accept; reject"),
                "refused served"),
            (Ruleset($"ip saddr {Friend} drop; ip6 saddr {Friend6} drop; iifname eth0 accept"), "served silent"),
        ],
        _ =>
        [
            (Both(firewall, "-A INPUT -m state --state ESTABLISHED -j ACCEPT", "-A INPUT -i lo -j ACCEPT", "-A INPUT -p 58 -j ACCEPT",
                "-A INPUT -j REJECT", "-A OUTPUT -p udp --dport 8080:8083 -j DROP"), "refused refused"),
            (ForEach((friend, protocol) =>
                $"{ProgramFor(firewall, friend)} -I INPUT -s {friend} -p {protocol} --dport 8080:8083 -j ACCEPT"),
                "refused served"),
        ],
    };

    private static string ForEach(Func<string, string, string> command) =>
        string.Join("; ", s_friends.SelectMany(_ => (string[])["tcp", "udp"], command));

    private static string ProgramFor(string iptables, string address) =>
        $"{(address.Contains(':', StringComparison.Ordinal) ? iptables.Replace("ip", "ip6", StringComparison.Ordinal) : iptables)} -w";

    private static string Both(string iptables, params string[] rules) =>
        string.Join("; ", s_friends.SelectMany(_ => rules, (friend, rule) => $"{ProgramFor(iptables, friend)} {rule}"));

    private static string Ruleset(string rules) => "nft 'flush ruleset; table inet filter { chain input { "
        + "type filter hook input priority 0; policy drop; ct state established,related accept; iif lo accept; "
        + $"meta l4proto ipv6-icmp accept; {rules}; }}; }}'";

    private static async Task RunAsync(LabHarness lab, string firewall, string commands, string host = "node1")
    {
        if (firewall is "ufw" or "firewalld" or "fail2ban")
        {
            await lab.WithPackageAsync(host, firewall, commands);
        }
        else
        {
            (await lab.OnAsync(host, "sh", "-ec", commands)).Ok();
        }
    }

    /// <summary>A host's first rule takes a moment to be noticed, and one of iptables-legacy up to 5 s.</summary>
    private static async Task AssertLikePlainAsync(PortSurvey survey, string expected, string step)
    {
        var (plain, differences) = await survey.CompareAsync();
        for (var tries = 0; tries < 15 && (plain != expected || differences.Count > 0); tries++)
        {
            await Task.Delay(700);
            (plain, differences) = await survey.CompareAsync();
        }

        Assert.That(plain, Is.EqualTo(expected), step);
        Assert.That(differences, Is.Empty, step);
    }

    private static async Task<bool> AnswersAsync(LabHarness lab, string address) =>
        (await lab.OnAsync("outside", "curl", "-s", "-m", "2", $"http://{address}/")).ExitCode == 0;

    private static async Task RestartAsync(LabHarness lab, string host)
    {
        (await lab.LabAsync(60, "stop", host)).Ok();
        await lab.StartAsync(host);
        await lab.ReplicasAsync("web", "2/2");
    }
}
