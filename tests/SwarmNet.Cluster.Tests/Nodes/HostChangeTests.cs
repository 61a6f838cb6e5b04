using System.Globalization;

namespace SwarmNet.Cluster.Tests;

/// <summary>What happens to the only manager's host: its data is moved, its address is late, or a task crashes for days.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[Category("Long")]
public sealed class HostChangeTests
{
    private const string Counter = "while :; do echo >>/data/count; sleep 0.1; done";

    [Test]
    public async Task A_copy_of_the_data_folder_is_refused_while_tasks_write_to_the_original_and_the_runbook_moves_it()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "data-move", engine: "own");
        var (host, state) = (Path.Combine(lab.Folder, "node1"), Path.Combine(lab.Folder, "node1", "state"));
        await lab.ServeAsync("node1", "db", "1/1", "--mount", "src=db,dst=/data", "--stop-signal", "KILL", "busybox", "sh", "-c", Counter);
        (await lab.SwarmAsync(
            "node1", "run", "-d", "--restart", "always", "-v", "box:/data", "--stop-signal", "KILL", "busybox", "sh", "-c", Counter)).Ok();

        await RunAsync("systemctl stop swarm");
        await RunAsync($"cp -a {state} {state}.new; mv {state} {state}.original; mv {state}.new {state}");
        Assert.That((await lab.LabAsync(60, "start", "node1")).Error, Does.Contain("2 of them still write to the original folder"));
        await RunAsync($"swarm daemon --withdraw; rm -r {state}; cp -a {state}.original {state}");
        await RunAsync("systemctl start swarm");
        await GoOnAsync($"{state}.original");

        var recipe = File.ReadLines(Path.Combine(LabHarness.Repository, "docs", "reference", "runbook.md"))
            .SkipWhile(line => line != "## Moving the data folder").SkipWhile(line => line != "```sh").Skip(1)
            .TakeWhile(line => line != "```").ToList();
        Assert.That(recipe, Is.Not.Empty);
        foreach (var line in recipe)
        {
            await RunAsync(line.Replace("/var/lib/swarmnet", state).Replace("/dev/sdb1", "-t tmpfs large"));
        }

        await GoOnAsync($"{state}.old");

        async Task RunAsync(string line)
        {
            var daemon = $"{LabHarness.Binary} daemon --data-root {state} --exec-root {host}/run --config-file {host}/etc/daemon.json "
                + $"--cgroup-parent swarmnet-lab-{lab.Name}/node1";
            var result = line.Split(' ') is ["systemctl", var verb, "swarm"]
                ? await lab.LabAsync(60, verb, "node1")
                : await lab.OnAsync("node1", "sh", "-ec", line.Replace("swarm daemon", daemon));
            result.Ok();
        }

        // Both writers continue from all that the old folder has, and nothing writes there any more.
        async Task GoOnAsync(string old)
        {
            foreach (var volume in (string[])["db", "box"])
            {
                var kept = await CountAsync(old, volume);
                await LabHarness.UntilAsync(async () => await CountAsync(state, volume) > kept, $"{volume} is written in the new folder");
                Assert.That(await CountAsync(old, volume), Is.EqualTo(kept));
            }
        }

        async Task<int> CountAsync(string folder, string volume) =>
            (await lab.OnAsync("node1", "cat", $"{folder}/volumes/{volume}/_data/count")).Ok().Output.Length;
    }

    [Test]
    public async Task A_manager_whose_address_is_not_up_yet_says_so_and_starts_when_it_is()
    {
        await using var lab = await LabHarness.UpAsync(1, "late-address");
        await AddressAsync("add");
        (await lab.SwarmAsync("node1", "init", "--listen-addr", "10.77.0.50", "--advertise-addr", "10.77.0.50")).Ok();
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await AddressAsync("delete");
        await lab.StartAsync("node1");

        foreach (var command in (string[])["why", "doctor", "service ls", "init --advertise-addr 10.77.0.11"])
        {
            var said = (await lab.SwarmAsync("node1", command.Split(' '))).Error;
            Assert.That(said, Does.Contain("no longer has the address 10.77.0.50").And.Not.Match("swarm (init|leave)\""), command);
        }

        await AddressAsync("add");
        await lab.NodesAsync("node1", ["node1 Ready Leader"]);

        async Task AddressAsync(string verb) => (await lab.OnAsync("node1", "ip", "address", verb, "10.77.0.50/32", "dev", "eth0")).Ok();
    }

    /// <summary>The last third of SWARMNET_CRASHES (10,000) is compared with the one before it, when the daemon has warmed up.</summary>
    [Test]
    public async Task Descriptors_and_memory_stay_level_in_a_crash_loop()
    {
        var total = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_CRASHES") ?? "10000", CultureInfo.InvariantCulture);
        await using var lab = await LabHarness.SwarmAsync(1, "crash-loop", engine: "own");
        var crashes = new FileInfo(Path.Combine(lab.Folder, "crashes"));
        await File.WriteAllTextAsync(crashes.FullName, "");
        (await lab.SwarmAsync(
            "node1", "service", "create", "-d", "--no-resolve-image", "--name", "crash", "--replicas", "4", "--restart-delay", "0s",
            "--mount", $"type=bind,src={crashes.FullName},dst=/crashes", "busybox", "sh", "-c", "echo >>/crashes; exit 1")).Ok();

        var process = $"/proc/{lab.DaemonPid("node1")}";
        List<(int Descriptors, double MiB)> samples = [];
        for (var step = 1; step <= 30; step++)
        {
            await LabHarness.UntilAsync(() => Task.FromResult(Crashes() >= total * step / 30), "the tasks crash", seconds: 1800);
            var kiB = File.ReadLines($"{process}/status").Single(line => line.StartsWith("RssAnon:", StringComparison.Ordinal))[8..^2];
            var descriptors = Directory.GetFileSystemEntries($"{process}/fd").Length;
            samples.Add((descriptors, double.Parse(kiB, CultureInfo.InvariantCulture) / 1024));
            await TestContext.Progress.WriteLineAsync($"{Crashes()} crashes: {descriptors} descriptors, {samples[^1].MiB:0} MiB");
        }

        var (middle, last) = (samples[10..20], samples[20..]);
        Assert.That(last.Average(one => one.Descriptors), Is.AtMost(middle.Average(one => one.Descriptors) + 20));
        Assert.That(last.Average(one => one.MiB), Is.AtMost(middle.Average(one => one.MiB) * 1.1));

        long Crashes()
        {
            crashes.Refresh();
            return crashes.Length;
        }
    }
}
