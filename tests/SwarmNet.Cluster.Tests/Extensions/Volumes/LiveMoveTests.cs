using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

/// <summary>Moves and standby copies between two workers, with a manager that only leads.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class LiveMoveTests
{
    private const int BallastBytes = 16 << 20;
    private const string Label = "owner=R&D";

    // Each start checks the ballast, and each record is acknowledged once it is on disk.
    private const string Writer = """
        cd /data; [ -e ballast ] || { head -c 16777216 /dev/urandom >ballast; md5sum ballast >sum; }; md5sum -c sum || exit
        touch log; n=$(wc -l <log); while :; do n=$((n+1)); echo $n >>log; sync log; echo $n >>/shared/acknowledged; sleep 0.2; done
        """;

    private LabHarness _lab = null!;

    private string Shared => _lab.SharedFolder;

    private string[] Acknowledged => File.ReadAllLines(Path.Combine(Shared, "acknowledged"));

    [TearDown]
    public async Task TearDown() => await _lab.DisposeAsync();

    [Test]
    public async Task A_drain_copies_from_node_to_node_while_the_task_runs_and_starts_from_the_standby_copy()
    {
        await StartAsync("live-move");
        var start = (Leader: await ReceivedAsync("node1"), Target: await ReceivedAsync("node3"));
        await DrainAsync("node2", "node3");
        Assert.That(await ReceivedAsync("node3") - start.Target, Is.InRange(BallastBytes, BallastBytes * 3 / 2));

        // The first standby copy starts from the old copy, and the way back from the standby copy.
        var before = await ReceivedAsync("node2");
        await CopyAsync("node2");
        await DrainAsync("node3", "node2");
        Assert.That(await ReceivedAsync("node2") - before, Is.LessThan(BallastBytes / 4));
        Assert.That(await ReceivedAsync("node1") - start.Leader, Is.LessThan(BallastBytes / 4));

        // A standby copy may fail while the only other worker is drained.
        Assert.That(await EventsAsync(), Has.None.AnyOf("precopy-failed", "move-failed"));
    }

    [Test]
    public async Task Behind_a_firewall_the_leader_relays_and_without_rsync_an_archive_is_sent()
    {
        await StartAsync("live-relay");
        (await _lab.OnAsync("node2", "nft", """
            add table inet wall; add chain inet wall in { type filter hook input priority 0; }
            add rule inet wall in iifname != lo tcp flags == syn tcp dport > 32767 drop
            """)).Ok();
        var before = await ReceivedAsync("node1");
        await DrainAsync("node2", "node3");
        Assert.That(await ReceivedAsync("node1") - before, Is.GreaterThan(BallastBytes));
        Assert.That(await EventsAsync(), Has.None.Contains("failed"));

        // The mount is in the host's own namespace, and ends with it.
        (await CommandResult.RunAsync(
            "nsenter", ["-m", "-t", $"{_lab.DaemonPid("node2")}", "mount", "--bind", "/bin/false", "/usr/bin/rsync"])).Ok();
        await DrainAsync("node3", "node2");
        Assert.That(await EventsAsync(), Does.Contain("precopy-failed").And.Not.Contain("move-failed"));
    }

    [Test]
    public async Task A_volume_of_most_of_its_disk_drains_there_and_back_and_no_task_stops_for_a_full_disk()
    {
        await StartAsync("live-room", hasSmallDisks: true);
        await GrowAsync("node2", percent: 60);
        await InVolumesAsync("node3", "fallocate -l 100M ballast");
        await RefusedDrainAsync("node2", "node3 has no room for volume data");

        await InVolumesAsync("node3", "rm ballast");
        await DrainAsync("node2", "node3");
        await DrainAsync("node3", "node2");
    }

    [Test]
    public async Task A_third_of_a_disk_drains_there_and_back_with_a_standby_and_its_snapshot_gives_way()
    {
        await StartAsync("live-spare", hasSmallDisks: true);
        await GrowAsync("node2", percent: 35);
        foreach (var (source, target) in new[] { ("node2", "node3"), ("node3", "node2") })
        {
            // After a change of all large files, the spare is as large as the standby copy.
            await CopyAsync(target);
            await InVolumesAsync(source, "cd data/_data; touch ballast; date 1<>grown");
            await WritesAsync();
            await CopyAsync(target);
            await DrainAsync(source, target);
        }

        await CopyAsync("node3");
        Assert.That(await EventsAsync(), Has.None.EqualTo("move-failed"));
        await RunAsync("service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=1h", "db");
        await GrowAsync("node2", percent: 60);
        await InVolumesAsync("node2", "timeout 60 sh -c 'while [ -e .snapshots/data ]; do sleep 0.1; done'");
        await RunAsync("service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=5s", "db");
        await LabHarness.UntilAsync(
            async () => (await WhyAsync()).Contains("make room on that node", StringComparison.Ordinal), "why reports it", state: WhyAsync);
    }

    [Test]
    public async Task No_task_stops_for_a_target_without_its_image_and_an_update_goes_on_after_its_fetch()
    {
        await StartAsync("live-image");
        const string Image = "127.0.0.1:1/db";
        (await _lab.SwarmAsync("node2", "tag", "busybox", $"{Image}:1")).Ok();
        await RunAsync("service", "update", "--no-resolve-image", "--image", $"{Image}:1", "db");
        await RefusedDrainAsync("node2", "node3 cannot fetch what db needs");

        await RunAsync("tag", "busybox", $"{Image}:1");
        await DrainAsync("node2", "node3");

        await RunAsync("tag", "busybox", $"{Image}:2");
        await RunAsync("service", "update", "--no-resolve-image", "--image", $"{Image}:2", "db");
        await WritesAsync();
    }

    private async Task<CommandResult> RunAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", 180, arguments)).Ok();

    private async Task<string> WhyAsync() => (await _lab.SwarmAsync("node1", "why", "db")).Output;

    private async Task<string[]> EventsAsync() =>
        (await RunAsync("events", "--since", "1h", "--until", "0s", "-f", "type=volume", "--format", "{{.Action}}")).Lines;

    private async Task<long> ReceivedAsync(string node) => (long)JsonNode.Parse(
        (await _lab.OnAsync(node, "ip", "-j", "-s", "link", "show", "eth0")).Ok().Output)![0]!["stats64"]!["rx"]!["bytes"]!;

    private async Task StartAsync(string purpose, bool hasSmallDisks = false)
    {
        _lab = await LabHarness.SwarmAsync(3, purpose, engine: "own");
        foreach (var node in hasSmallDisks ? ["node2", "node3"] : Array.Empty<string>())
        {
            await InVolumesAsync(node, "truncate -s 200M ../disk; mkfs.ext4 -q -m 0 ../disk; mount -o loop ../disk $PWD");
        }

        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Shared).FullName, "acknowledged"), "");
        (await _lab.SwarmAsync("node2", "volume", "create", "--label", Label, "data")).Ok();
        await _lab.ServeAsync(
            "node1", "db", "1/1", "--volume-policy", "follow", "--constraint", "node.role==worker", "--stop-signal", "KILL",
            "--mount", "source=data,target=/data", "--mount", $"type=bind,source={Shared},target=/shared", "busybox", "sh", "-c", Writer);
        await WritesAsync();
    }

    private async Task InVolumesAsync(string node, string script) => (await TryInVolumesAsync(node, script)).Ok();

    /// <summary>A small disk is mounted in its host's own namespace, and ends with it.</summary>
    private Task<CommandResult> TryInVolumesAsync(string node, string script) => CommandResult.RunAsync(
        "nsenter", ["-m", "-t", $"{_lab.DaemonPid(node)}", "sh", "-ec", $"cd {_lab.Folder}/{node}/state/volumes; {script}"]);

    private Task GrowAsync(string node, int percent) => InVolumesAsync(node, $"""
        cd data/_data; head -c $(($(df -B1 --output=size . | tail -1) * {percent} / 100 - $(du -sb | cut -f1))) /dev/urandom >>grown
        """);

    private async Task RefusedDrainAsync(string source, string cause)
    {
        var containers = (await _lab.SwarmAsync(source, "ps", "-q")).Ok().Lines;
        var drain = await _lab.SwarmAsync("node1", 180, "node", "update", "--availability", "drain", source);
        Assert.That(drain.ExitCode, Is.EqualTo(1), drain.Error);
        Assert.That(drain.Error, Does.Contain($"db.1: keeps running on {source}, because {cause}"));
        await WritesAsync();
        Assert.That((await _lab.SwarmAsync(source, "ps", "-q")).Ok().Lines, Is.EqualTo(containers));
        await RunAsync("node", "update", "--availability", "active", source);
    }

    private async Task RestartAsync(string node, string binary)
    {
        (await _lab.LabAsync(60, "stop", node)).Ok();
        (await CommandResult.RunAsync(binary, ["lab", "start", "--name", _lab.Name, node])).Ok();
        await LabHarness.UntilAsync(
            async () => (await _lab.SwarmAsync("node1", "node", "ls", "--format", "{{.Status}}")).Lines.Count(line => line == "Ready") == 3,
            "all nodes are ready", everyMs: 1000);
    }

    /// <summary>A lost record would be acknowledged a second time.</summary>
    private async Task WritesAsync()
    {
        var count = Acknowledged.Length;
        await LabHarness.UntilAsync(() => Task.FromResult(Acknowledged.Length > count + 1), "the task writes", state: WhyAsync);
        Assert.That(Acknowledged, Is.Unique);
    }

    private async Task DrainAsync(string source, string target)
    {
        Assert.That((await RunAsync("node", "update", "--availability", "drain", source)).Error, Does.Contain($"task runs on {target}"));
        await RunAsync("node", "update", "--availability", "active", source);
        await WritesAsync();
        Assert.That(await LabeledAsync(target), Does.Contain("data"));
    }

    private async Task<string[]> LabeledAsync(string node) =>
        (await _lab.SwarmAsync(node, "volume", "ls", "-q", "-f", $"label={Label}")).Ok().Lines;

    /// <summary>Waits until a standby copy on the node has the latest record.</summary>
    private async Task CopyAsync(string node)
    {
        var record = Acknowledged[^1];
        await RunAsync("service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=5s", "db");
        await LabHarness.UntilAsync(
            async () => (await TryInVolumesAsync(node, "cat data.standby-*/_data/log")).Lines.Contains(record),
            $"{node} has a new standby copy", everyMs: 1000, state: WhyAsync);
        Assert.That(await LabeledAsync(node), Has.Some.StartsWith("data.standby-"));
    }
}
