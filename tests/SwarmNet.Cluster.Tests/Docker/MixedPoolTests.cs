using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>Two stock Docker engines and two nodes of ours in one gossip pool. Names show a host's endpoint table, and traffic its table of peers.</summary>
[Category("Peers")]
[Category("Long")]
public sealed class MixedPoolTests
{
    private delegate Task<string> Host(params string[] arguments);

    [Test]
    [CancelAfter(480_000)]
    public async Task Tables_agree_on_all_four_also_when_one_of_each_kind_dies_and_returns(CancellationToken cancellationToken)
    {
        if (StockEngine.Obstacle is { } obstacle)
        {
            Assert.Ignore(obstacle);
        }

        await using var lab = await LabHarness.SwarmAsync(2, "mixed");
        await using var first = await StockEngine.StartAsync(Path.Combine(lab.Folder, "switch.netns"), "lab0", "10.77.0.50", cancellationToken);
        await using var second = await StockEngine.StartAsync(Path.Combine(lab.Folder, "switch.netns"), "lab0", "10.77.0.51", cancellationToken);
        Host[] hosts = [Ours("node1"), Theirs(first), Ours("node2"), Theirs(second)];
        foreach (var engine in new[] { first, second })
        {
            var said = await Theirs(engine)("swarm", "join", "--token", await hosts[0]("join-token", "-q", "worker"), "--advertise-addr", engine.InnerAddress, "10.77.0.11:2377");
            Assert.That(said, Does.Contain("joined"));
        }

        (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "--subnet", "10.0.9.0/24", "demo")).Ok();
        (await lab.OnAsync(
            "node1", "swarm", "service", "create", "-d", "--name", "web", "--mode", "global", "--network", "demo", "--endpoint-mode", "dnsrr", "--stop-signal", "KILL", "--no-resolve-image",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 0.0.0.0:80 -h /var/www")).Ok();
        await AgreeAsync(hosts, "at first");

        await second.CrashAsync(cancellationToken);
        await lab.KillAsync("node2");
        (await lab.LabAsync(30, "stop", "--power-off", "node2")).Ok();
        await AgreeAsync(hosts[..2], "after two died");

        await Task.WhenAll(second.BootAsync(cancellationToken), lab.StartAsync("node2"));
        await AgreeAsync(hosts, "after their return");

        (await lab.OnAsync("outside", "bash", "-c", "for i in 1 2 3; do echo hello >/dev/udp/10.77.0.11/7946; done")).Ok();
        await LabHarness.UntilAsync(
            async () => (await File.ReadAllLinesAsync(Path.Combine(lab.Folder, "node1", "daemon.log"), cancellationToken))
                .Where(line => line.Contains("Gossip from", StringComparison.Ordinal)).ToList() is [var only] && only.Contains("10.77.0.1 ", StringComparison.Ordinal),
            "the stranger is named once, and no member");

        Host Ours(string node) => async arguments => (await lab.OnAsync(node, ["swarm", .. arguments])).Text;
        Host Theirs(StockEngine engine) => async arguments => (await engine.DockerAsync(cancellationToken, arguments)).Output;
    }

    /// <summary>Each host's task asks every address of the service's name, and hears exactly the tasks of these hosts.</summary>
    private static async Task AgreeAsync(Host[] hosts, string when)
    {
        const string AskAll = "for word in $(timeout 3 nslookup -type=a web.); do case $word in 10.0.9.*) timeout 2 wget -q -O - http://$word/ || echo silent;; esac; done";
        foreach (var (index, host) in hosts.Index())
        {
            await LabHarness.UntilAsync(
                async () => await Task.WhenAll(hosts.Select(one => one("ps", "-q", "--filter", "name=^web"))) is var tasks
                    && tasks.All(task => task.Length == 12)
                    && (await host("exec", tasks[index], "sh", "-c", AskAll)).Split('\n').Order().SequenceEqual(tasks.Order()),
                $"{when}, host {index} knows and reaches {hosts.Length} tasks",
                everyMs: 1000);
        }
    }
}
