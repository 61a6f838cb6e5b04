using System.Globalization;

namespace SwarmNet.Cluster.Tests;

/// <summary>The benchmark "Downtime of a migration" of <c>perf/README.md</c>. It asserts no times.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[NonParallelizable]
public sealed class MigrationDowntime
{
    [Test]
    public async Task A_task_is_down_while_its_host_is_migrated([Values(0, 2048)] int megabytes, [Range(1, 3)] int round)
    {
        await using var site = new MigrationSite(isRecent: true);
        var host = await site.AddAsync();
        await host.RunAsync($"""
            docker swarm init --advertise-addr {host.Address}
            cd /var/lib/docker/volumes/$(docker volume create data)/_data
            head -c {megabytes}M /dev/urandom | split -b 16M
            docker service create -q --no-resolve-image --name beat \
                --mount src=data,dst=/data --mount type=bind,src={site.Folder},dst=/notes \
                busybox sh -c 'trap exit TERM; while cat /proc/uptime >>/data/beats; do cat /proc/uptime >>/notes/beats; sleep 0.05; done'
            """);
        await host.MigrateAsync();
        var path = Path.Combine(site.Folder, "beats");
        var count = (await File.ReadAllLinesAsync(path)).Length;
        await LabHarness.UntilAsync(async () => (await File.ReadAllLinesAsync(path)).Length > count, "the task runs again");
        var beats =
            (await File.ReadAllLinesAsync(path)).Select(line => double.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture)).ToList();
        var gap = beats.Zip(beats.Skip(1), (before, after) => after - before).Max();
        TestContext.Progress.WriteLine(FormattableString.Invariant($"Downtime with {megabytes} MiB, round {round}: {gap:F2} s"));
    }
}
