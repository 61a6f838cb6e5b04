using System.Security.Cryptography;

namespace SwarmNet.Cluster.Tests;

/// <summary>Node 2 receives at 6 Mbit/s, so each transfer to it takes longer than any timeout on its way.</summary>
[Category("Long")]
[Parallelizable]
public sealed class SlowLinkTests
{
    private const int ConfigBytes = 500_000;
    private const int TransferSeconds = 300;

    /// <summary>With the default interval the state is all in the log, and with a short one it is in a snapshot.</summary>
    [TestCase(10_000, @"it has \d+ of \d+ log entries")]
    [TestCase(10, @"it has received [\d.]+ of [\d.]+ MB of a snapshot")]
    public async Task A_manager_with_50_MB_of_state_joins(int snapshotInterval, string progress)
    {
        await using var lab = await LabHarness.UpAsync(2, $"slow{snapshotInterval}");
        await lab.InitAsync(2, ["--snapshot-interval", $"{snapshotInterval}"]);
        await CreateConfigsAsync(lab, 100);
        await SlowDownAsync(lab);

        (await lab.SwarmAsync("node1", "node", "promote", "node2")).Ok();
        var why = "";
        await LabHarness.UntilAsync(
            async () => (why = (await lab.SwarmAsync("node1", "why", "node2")).Text).Contains("catching up", StringComparison.Ordinal)
                && await SentBytesAsync(lab) > 5_000_000,
            "why shows that node2 catches up",
            everyMs: 1000);
        Assert.That(why, Does.Match(progress));
        Assert.That((await lab.SwarmAsync("node2", "node", "ls")).Error, Does.Contain("is catching up with a leader that has a majority"));

        await LabHarness.UntilAsync(
            async () =>
            {
                (await lab.SwarmAsync("node1", "node", "update", "--label-add", $"write={Guid.NewGuid()}", "node1")).Ok();
                return !(await lab.SwarmAsync("node1", "why", "node2")).Text.Contains("catching up", StringComparison.Ordinal);
            },
            "node2 has its vote",
            TransferSeconds,
            everyMs: 3000);
        Assert.That((await lab.SwarmAsync("node2", "config", "ls", "-q")).Ok().Lines, Has.Length.EqualTo(100));
        Assert.That(await SentBytesAsync(lab), Is.LessThan(1.2 * 100 * ConfigBytes));
    }

    [Test]
    public async Task A_node_gets_15_MB_of_assignments_and_an_image_of_15_MB_once()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "slownode");
        var configs = await CreateConfigsAsync(lab, 30);
        var (tar, filler) = (Path.Combine(lab.Folder, "large.tar"), Path.Combine(lab.Folder, "filler"));
        File.Copy(await LabHarness.ImageAsync(), tar);
        await File.WriteAllBytesAsync(filler, RandomNumberGenerator.GetBytes(15_000_000));
        (await CommandResult.RunAsync("tar", ["-rf", tar, "-C", lab.Folder, "filler"])).Ok();
        (await lab.SwarmAsync("node1", "image", "import", tar, "localhost:1/large:latest")).Ok();
        await SlowDownAsync(lab);

        string[] mounts = [.. configs.SelectMany(name => new[] { "--config", name })];
        await lab.ServeAsync(
            "node1", "large", "1/1", ["--constraint", "node.hostname==node2", .. mounts, "localhost:1/large:latest", "sleep", "1000"]);
        Assert.That(await SentBytesAsync(lab), Is.LessThan(1.2 * ((configs.Length * ConfigBytes) + new FileInfo(tar).Length)));
        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "large")).Ok().Lines, Has.Length.EqualTo(1));
    }

    private static async Task<string[]> CreateConfigsAsync(LabHarness lab, int count)
    {
        var file = Path.Combine(lab.Folder, "config.json");
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"config{number}")];
        foreach (var name in names)
        {
            var data = Convert.ToBase64String(RandomNumberGenerator.GetBytes(ConfigBytes));
            await File.WriteAllTextAsync(file, $$"""{"Name": "{{name}}", "Data": "{{data}}"}""");
            (await CommandResult.RunAsync(
                "curl", ["-sSf", "--unix-socket", lab.Socket("node1"), "--json", $"@{file}", "http://localhost/configs/create"])).Ok();
        }

        return names;
    }

    private static async Task SlowDownAsync(LabHarness lab) =>
        (await lab.OnAsync("outside", "tc qdisc add dev node2 root tbf rate 6mbit burst 16k latency 200ms".Split(' '))).Ok();

    private static async Task<long> SentBytesAsync(LabHarness lab)
    {
        var queues = (await lab.OnAsync("outside", "tc -s -j qdisc show dev node2".Split(' '))).Ok().Text;
        return (long)System.Text.Json.Nodes.JsonNode.Parse(queues)![0]!["bytes"]!;
    }
}
