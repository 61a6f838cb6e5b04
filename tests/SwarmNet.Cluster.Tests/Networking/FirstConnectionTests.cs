using System.Globalization;

namespace SwarmNet.Cluster.Tests;

/// <summary>A new container connects to a task on another node with its first instruction.</summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class FirstConnectionTests
{
    private const int LimitMs = 50;

    /// <summary>Prints the time in ms, to a hundredth of a second, and the namespace's count of retransmitted segments.</summary>
    private const string Client = """
        read before _ </proc/uptime; page=$(wget -q -O - http://web/ 2>&1); read after _ </proc/uptime
        echo $((10 * (${after/./} - ${before/./}))) $(awk '/^Tcp: [0-9]/ { print $13 }' /proc/net/snmp) $page
        """;

    /// <summary><c>SWARMNET_CONNECTIONS</c> sets their number.</summary>
    [Test]
    public async Task No_first_connection_loses_a_packet_or_waits()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_CONNECTIONS") ?? "200", CultureInfo.InvariantCulture);
        await using var lab = await LabHarness.SwarmAsync(5, "first");
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "--attachable", "back")).Ok();
        await lab.ServeAsync(
            "node1", "web", "1/1", "--network", "back", "--constraint", "node.hostname==node1",
            "busybox", "sh", "-c", "echo hello >/var/www/index.html; exec httpd -f -p 80 -h /var/www");

        // node5 stays on the network. On the other nodes, each client is the first.
        await lab.ServeAsync(
            "node1", "stays", "1/1", "--network", "back", "--constraint", "node.hostname==node5", "busybox", "sleep", "1d");
        List<Connection> connections = [];
        for (var number = 0; number < count; number++)
        {
            var (node, isTask) = ($"node{2 + (number % 4)}", number / 4 % 2 == 0);
            var said = isTask ? await RunTaskAsync(lab, node, $"client{number}") : await RunContainerAsync(lab, node);
            var words = said.Split(' ', 3);
            connections.Add(new($"{(isTask ? "task" : "container")} on {node}", Number(words[0]), Number(words[1]), words[^1]));
        }

        var times = connections.Select(connection => connection.Ms).Order().ToList();
        TestContext.Out.WriteLine($"{count} connections: median {times[count / 2]} ms, longest {times[^1]} ms");
        Assert.Multiple(() =>
        {
            Assert.That(connections.Where(one => one.Retransmissions > 0 || one.Page != "hello"), Is.Empty, "lost packets");
            Assert.That(connections.Where(one => one.Ms > LimitMs), Is.Empty, "slow connections; this needs an idle machine");
        });

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    private static async Task<string> RunContainerAsync(LabHarness lab, string node) =>
        (await lab.SwarmAsync(node, "run", "--rm", "--network", "back", "busybox", "sh", "-c", Client)).Ok().Text;

    private static async Task<string> RunTaskAsync(LabHarness lab, string node, string name)
    {
        (await lab.SwarmAsync(
            "node1", "service", "create", "--quiet", "--name", name, "--mode", "replicated-job", "--network", "back",
            "--constraint", $"node.hostname=={node}", "--no-resolve-image", "busybox", "sh", "-c", Client)).Ok();
        var said = (await lab.SwarmAsync("node1", "service", "logs", "--raw", name)).Ok().Text;
        (await lab.SwarmAsync("node1", "service", "rm", name)).Ok();
        return said;
    }

    private sealed record Connection(string Client, int Ms, int Retransmissions, string Page);
}
