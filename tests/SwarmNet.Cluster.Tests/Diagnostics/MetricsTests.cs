using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using SwarmNet.Daemon.Tests;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>What Prometheus and the traffic map are told after a known number of connections.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed partial class MetricsTests
{
    private const string Web = "swarm_service_name=\"web\"";
    private const string Client = "swarm_service_name=\"client\"";

    [Test]
    public async Task Each_connection_is_counted_once_and_each_listed_metric_is_there()
    {
        await using var lab = await LabHarness.UpAsync(2, "metrics");
        using var outside = NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns"));
        using var receiver = new Socket(new SafeSocketHandle(outside.OpenSocket(Tmds.Linux.LibC.AF_INET, Tmds.Linux.LibC.SOCK_STREAM, 0).Release(), ownsHandle: true));
        receiver.Bind(new IPEndPoint(IPAddress.Any, 4318));
        receiver.Listen();
        foreach (var node in new[] { "node1", "node2" })
        {
            await File.WriteAllTextAsync(Path.Combine(lab.Folder, node, "etc", "daemon.json"), """{"metrics-addr": ":9323", "metrics-port-bytes": true, "metrics-otlp-endpoint": "http://10.77.0.1:4318"}""");
            (await lab.LabAsync(60, "stop", node)).Ok();
            (await lab.LabAsync(60, "start", node)).Ok();
        }

        await lab.InitAsync(2, init: ["--snapshot-interval", "10"]);
        (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "net")).Ok();
        await Task.WhenAll(
            lab.ServeAsync("node1", "web", "1/1", "--network", "net", "--constraint", "node.hostname==node2", "-p", "8080:80", "--init", "busybox", "httpd", "-f", "-h", "/etc"),
            lab.ServeAsync("node1", "client", "1/1", "--network", "net", "--constraint", "node.hostname==node1", "--dns", "10.77.0.12", "--init", "busybox", "sleep", "1000"));

        // Counting begins with a scrape. No connection is made before the ways are there.
        await ScrapeAsync(lab, 2);
        await UntilAsync(lab, 1, 0, "swarmnet_port_connections_total", Web);
        (await lab.InServiceAsync("client", "sh", "-c", """
            until ping -c 1 -W 1 web; do sleep 0.2; done; nslookup -type=a example.org; wget -q -O - web:81
            # Read to the end: ends that close at the same moment would both count a connection.
            for name in web web tasks.web; do nc $name 80 -e sh -c 'printf "GET /hosts HTTP/1.0\r\n\r\n"; cat >/dev/null' || exit; done
            for url in 10.77.0.11:8080/hosts 10.77.0.12:9323/metrics; do wget -q -O /dev/null $url || exit; done
            """)).Ok();
        await lab.CurlAsync("http://10.77.0.11:8080/hosts", 2);

        var map = JsonNode.Parse((await CommandResult.RunAsync("curl", ["-sSf", "--unix-socket", lab.Socket("node1"), "http://engine/swarmnet/traffic"])).Ok().Text)!;
        var names = (await lab.OnAsync("node1", "swarm", "service", "inspect", "--format", "{{.ID}} {{.Spec.Name}}", "web", "client")).Ok().Lines
            .Append("outside outside").Select(line => line.Split(' ')).ToDictionary(words => words[0], words => words[1]);
        Assert.That(map["Missing"]!.ToJsonString(), Is.EqualTo("[]"));
        Assert.That(
            map["Edges"]!.AsArray().Select(edge => $"{names[$"{edge!["From"]}"]} {names[$"{edge["To"]}"]} {edge["Port"]}/{edge["Protocol"]} {edge["Connections"]}"),
            Is.EquivalentTo(new[] { "client web 80/tcp 3", "client web 8080/tcp 1", "client outside 9323/tcp 1", "outside web 8080/tcp 2" }));

        await UntilAsync(lab, 1, 3, "swarmnet_port_connections_total", Web);
        await UntilAsync(lab, 2, 6, "swarmnet_service_connections_total", "receive");
        var scrape = await ScrapeAsync(lab, 1);
        Assert.That(Sum(scrape, "swarmnet_service_connections_failed_total", Client), Is.EqualTo(1));
        Assert.That((Sum(scrape, "swarmnet_service_tasks_desired", Web), Sum(scrape, "swarmnet_service_tasks_running", Web)), Is.EqualTo((1, 1)));
        Assert.That(Sum(scrape, "swarmnet_task_start_duration_seconds_count"), Is.EqualTo(2));
        Assert.That(Sum(scrape, "swarmnet_api_request_duration_seconds_count", "/services/create"), Is.EqualTo(2));
        foreach (var name in new[] { "container_cpu_time_seconds_total", "container_memory_usage_bytes", "container_network_io_bytes_total", "swarmnet_service_network_io_bytes_total" })
        {
            Assert.That(Sum(scrape, name, Client), Is.Positive, name);
        }

        (await lab.OnAsync("node1", "nft", "delete", "table", "ip", "swarmnet_user")).Ok();
        await AssertListAsync(lab);

        (await lab.OnAsync("node1", "swarm", "service", "rm", "web")).Ok();
        await UntilAsync(lab, 1, null, "swarmnet_service_tasks_desired", Web);
        await UntilAsync(lab, 2, null, "container_memory_usage_bytes", Web);
        await UntilAsync(lab, 2, 6, "swarmnet_service_connections_total", "receive");
        (await lab.OnAsync("node2", "swarm", "leave")).Ok();
        await UntilAsync(lab, 2, null, "swarmnet_port_connections_total", Web);
        await lab.AssertNoNetworkLeftAsync("node2");

        // The shipped file sends too, and a receiver that never answers has held up nothing.
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(LabHarness.PatienceSeconds));
        using var sent = new StreamReader(new NetworkStream(await receiver.AcceptAsync(patience.Token), ownsSocket: true));
        Assert.That(await sent.ReadToEndAsync(patience.Token), Does.StartWith("POST /v1/metrics ").And.Contain("swarm_node_manager"));
    }

    /// <summary>Names, types and labels, both ways.</summary>
    private static async Task AssertListAsync(LabHarness lab)
    {
        var usual = ListedMetric.All.Where(m => !m.IsRare).Select(m => Shape(m.Name, m.Type, m.Labels)).ToList();
        List<string> found = [];
        try
        {
            await LabHarness.UntilAsync(async () => !usual.Except(found = [.. Shapes([.. await ScrapeAsync(lab, 1), .. await ScrapeAsync(lab, 2)])]).Any(), "all are there", 60, 500);
        }
        finally
        {
            Assert.That(
                found.Where(shape => !shape.StartsWith("dotnet_", StringComparison.Ordinal) && !shape.StartsWith("target_info", StringComparison.Ordinal))
                    .Except(ListedMetric.All.Select(m => Shape(m.Name, m.Type, m.Labels))).Select(shape => "not listed: " + shape).Concat(usual.Except(found)),
                Is.Empty);
        }

        static string Shape(string name, string type, IEnumerable<string> labels) => $"{name} {type} {string.Join(' ', labels.Order())}";

        static IEnumerable<string> Shapes(string[] lines) =>
            from words in lines.Select(line => line.Split(' '))
            where words is ["#", "TYPE", _, _]
            from sample in lines
            where sample.StartsWith(words[2] + (words[3] == "histogram" ? "_count{" : "{"), StringComparison.Ordinal)
            select Shape(words[2], words[3], Label().Matches(sample).Select(label => label.Groups[1].Value));
    }

    private static async Task<string[]> ScrapeAsync(LabHarness lab, int node) => [.. (await lab.OnAsync("outside", "curl", "-sSf", $"http://10.77.0.1{node}:9323/metrics")).Ok().Lines];

    /// <summary>The exporter repeats a scrape for a moment.</summary>
    private static Task UntilAsync(LabHarness lab, int node, double? value, string name, string label) =>
        LabHarness.UntilAsync(async () => Sum(await ScrapeAsync(lab, node), name, label) == value, $"{name} with {label} is '{value}' on node{node}", 60);

    /// <summary>Null without a series.</summary>
    private static double? Sum(string[] scrape, string name, string label = "") => scrape
        .Where(line => line.StartsWith(name + "{", StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal))
        .Aggregate((double?)null, (sum, line) => (sum ?? 0) + double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    [GeneratedRegex("(\\w+)=\"")]
    private static partial Regex Label();
}
