using System.Diagnostics;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests;

/// <summary><c>swarm bench</c> between two real nodes.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class BenchTests
{
    [Test]
    public async Task It_measures_every_path_and_leaves_nothing_even_when_it_is_killed()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "bench");
        var file = Path.Combine(lab.Folder, "report.json");
        var run = await lab.OnAsync("node1", "swarm", "bench", "--duration", "50ms", "--rounds", "1", "--test", "rr,udp", "--json", file);
        Assert.That(run.Ok().Text, Does.Contain("Both hosts share one machine").And.Contain("fast path"));

        // A kernel without ESP cannot run the encrypted path, and the report must say so.
        var paths = JsonNode.Parse(await File.ReadAllTextAsync(file))!["Pairs"]![0]!["Paths"]!.AsArray();
        var measured = paths.Where(path => path!["Problems"]!.AsArray().Count == 0 && path["Figures"]!.AsArray().Count > 0);
        var unmeasured = paths.Except(measured).Select(path => $"{path!["Name"]}: {path["Problems"]![0]}");
        Assert.That(paths, Has.Count.EqualTo(8));
        Assert.That(unmeasured, Is.All.StartsWith("encrypted: not measured").And.All.Contains("kernel"));
        await NothingIsLeftAsync(lab);

        string[] arguments = ["-H", "unix://" + lab.Socket("node1"), "bench", "-q", "--path", "mesh", "--test", "rr", "--rounds", "100"];
        using (var client = Process.Start(LabHarness.Binary, arguments))
        {
            try
            {
                await LabHarness.UntilAsync(() => ListensAsync(lab), "the baseline's server listens");
            }
            finally
            {
                client.Kill();
            }
        }

        await NothingIsLeftAsync(lab);
    }

    [Test]
    [Category("Long")]
    public async Task All_measures_both_directions_and_records_the_links()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "matrix");
        var file = Path.Combine(lab.Folder, "report.json");
        (await lab.OnAsync("node2", "ethtool", "-K", "eth0", "gro", "on", "tso", "off")).Ok();

        // The switch's port to node1 has a short queue, which drops some packets of any stream.
        (await lab.OnAsync("outside", "tc qdisc add dev node1 root tbf rate 20mbit burst 3k limit 12k".Split(' '))).Ok();
        var run = await lab.OnAsync(
            "node1", "swarm", "bench", "--all", "--path", "host", "--test", "streams,loaded", "--size", "1000", "--duration", "100ms",
            "--rounds", "1", "--json", file);
        Assert.That(
            run.Ok().Text,
            Does.Match(@"\nnode1 +- +\d.*\nnode2 +\d.* -\n").And.Contain("Latency under load, 1000 bytes")
                .And.Match("node2: .*; eth0 has MTU 1500, 10,000 Mbit/s, offloads off: tx-tcp-segmentation\n"));

        var back = JsonNode.Parse(await File.ReadAllTextAsync(file))!["Pairs"]![1]!;
        var tcp = back["Paths"]![0]!["Samples"]![0]!["Tcp"]!;
        Assert.That((double?)back["Client"]!["OtherLoad"], Is.InRange(0.0, 1.0));
        Assert.That((int?)tcp["Mtu"], Is.EqualTo(1500));
        Assert.That((long?)tcp["Retransmissions"], Is.InRange(1, (long)tcp["Segments"]!));
    }

    private static async Task<bool> ListensAsync(LabHarness lab) =>
        (await lab.OnAsync("node2", "ss", "-Hltun")).Ok().Text.Contains(":7947", StringComparison.Ordinal);

    private static async Task NothingIsLeftAsync(LabHarness lab)
    {
        await LabHarness.UntilAsync(
            async () => !(await lab.OnAsync("node1", "swarm", "network", "ls")).Ok().Text.Contains("swarm-bench", StringComparison.Ordinal)
                && (await lab.OnAsync("node1", "swarm", "service", "ls", "-q")).Ok().Text.Length == 0,
            "its services and networks are removed",
            seconds: 60);
        await LabHarness.UntilAsync(() => Task.FromResult(Sandboxes("node1") + Sandboxes("node2") == 0), "its sandboxes are removed");
        Assert.That(await ListensAsync(lab), Is.False);

        int Sandboxes(string node) => Directory.GetFiles(Path.Combine(lab.Folder, node, "run", "netns"), "task-*").Length;
    }
}
