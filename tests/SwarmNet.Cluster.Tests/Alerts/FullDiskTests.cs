namespace SwarmNet.Cluster.Tests.Alerts;

/// <summary>A worker's state is on a real file system, which containers fill.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class FullDiskTests
{
    [TestCase("ext4", "e2fsprogs")]
    [TestCase("xfs", "xfsprogs")]
    [TestCase("btrfs", "btrfs-progs")]
    public async Task A_full_disk_is_seen_and_why_names_what_fills_it(string format, string package)
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", [package], 600)).Ok();
        await using var lab = await LabHarness.UpAsync(2, format, engine: "own");
        var state = $"{lab.Folder}/node2/state";
        (await lab.LabAsync(60, "stop", "node2")).Ok();

        // The mount is in the host's own namespace, so it goes with the host, and its loop device with it.
        await ShellAsync($"truncate -s 400m {state}.img; mkfs.{format} -q {state}.img; mount -o loop {state}.img {state}");
        await lab.StartAsync("node2");
        await lab.InitAsync(2);

        await FillAsync("the files that container hoarder has written take", "/hoard");
        await FillAsync("volume uploads takes", "/data/hoard", "-v", "uploads:/data");

        async Task FillAsync(string finding, string file, params string[] options)
        {
            (await lab.SwarmAsync("node2", ["run", "-d", "--name", "hoarder", .. options, "busybox", "sleep", "1d"])).Ok();
            var filling = await lab.SwarmAsync("node2", "exec", "hoarder", "sh", "-c", $"cat /dev/zero >{file}");
            Assert.That(filling.Error, Does.Contain("No space left"));
            await LabHarness.UntilAsync(
                async () => (await WhyAsync()).Contains(finding), $"why says: {finding}", everyMs: 1000, state: WhyAsync);
            await TestContext.Out.WriteLineAsync(await WhyAsync());
            Assert.That(await WhyAsync(), Does.Contain("is full"));
            Assert.That(await NodesAsync(), Does.Contain("DiskFull"));

            (await lab.SwarmAsync("node2", "rm", "--force", "hoarder")).Ok();
            (await lab.SwarmAsync("node2", "volume", "prune", "--all", "--force")).Ok();
            await LabHarness.UntilAsync(async () => !(await NodesAsync()).Contains("DiskFull"), "the disk has room", everyMs: 1000);
        }

        async Task<string> WhyAsync() => (await lab.SwarmAsync("node1", "why", "node2")).Text;

        async Task<string> NodesAsync() => (await lab.SwarmAsync("node1", "node", "ls")).Ok().Text;

        async Task ShellAsync(string commands) => (await lab.OnAsync("node2", "sh", "-ec", commands)).Ok();
    }
}
