namespace SwarmNet.Cluster.Tests;

/// <summary>
/// A swarm where control groups are of version 2 alone, as Debian 12 and Ubuntu have them: the guest is so, many a host is not. It has NFS, too. Few commands: each takes
/// seconds there.
/// </summary>
[GuestFixture]
[Category("Long")]
public sealed class UnifiedCgroupTests
{
    [Test]
    public async Task Tasks_on_three_hosts_have_their_limits_share_a_volume_by_NFS_and_are_reached_by_name_and_published_port()
    {
        // In memory: overlayfs cannot write to the guest's root.
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        Environment.SetEnvironmentVariable("SWARMNET_LABS", "/run/labs");
        await using var lab = await LabHarness.UpAsync(3, "unified", "own");
        try
        {
            var exported = Directory.CreateDirectory(Path.Combine(lab.Folder, "exported")).FullName;
            var server = (await lab.OnAsync("outside", "sh", "-c", NfsServer.Script + "\nhostname -I", exported, "10.77.0.11", "10.77.0.12", "10.77.0.13")).Ok().Text.Split(' ')[0];

            // The first time may be too slow for a new manager's patience: the emulator translates its code meanwhile. A missing heartbeat means nothing here.
            await LabHarness.UntilAsync(
                async () => (await lab.OnAsync("node1", "swarm", "init", "--advertise-addr", "10.77.0.11", "--dispatcher-heartbeat", "5m")).ExitCode == 0,
                "the node has a swarm",
                seconds: 300);
            var token = (await lab.OnAsync("node1", "swarm", "join-token", "-q", "worker")).Ok().Text;
            await lab.ImportAsync("node1");
            foreach (var worker in new[] { "node2", "node3" })
            {
                Assert.That((await lab.OnAsync(worker, "swarm", "join", "--token", token, "10.77.0.11:2377")).Error, Is.Empty.Or.Contain("will continue in the background"));
                await lab.ImportAsync(worker);
            }

            (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "demo")).Ok();

            // Each writes into the volume what its control group says, and publishes what all wrote, once it got that over the overlay.
            const string Program = """
                cd /sys/fs/cgroup && echo $(hostname) $(cat memory.max cpu.max pids.max) >/var/www/shared/$(hostname)
                httpd -p 80 -h /var/www
                until wget -q -O - http://web/shared/node1 http://web/shared/node2 http://web/shared/node3 >/tmp/page && [ $(wc -l </tmp/page) = 3 ]; do sleep 2; done
                mv /tmp/page /var/www/index.html
                exec sleep 1d
                """;
            (await lab.OnAsync(
                "node1", "swarm", "service", "create", "--detach", "--name", "web", "--no-resolve-image", "--mode", "global", "--hostname", "{{.Node.Hostname}}", "--network", "demo",
                "--mount", $"type=volume,source=shared,target=/var/www/shared,volume-opt=type=nfs,volume-opt=device=:/,\"volume-opt=o=addr={server},nfsvers=4.2,noac\"",
                "-p", "8080:80", "--limit-memory", "64M", "--limit-cpu", "0.5", "--limit-pids", "20", "busybox", "sh", "-c", Program)).Ok();
            var page = await lab.OnAsync("outside", 300, "curl", "-sSf", "-m", "5", "--retry", "1000", "--retry-delay", "1", "--retry-all-errors", "http://10.77.0.11:8080/");
            Assert.That(page.Ok().Lines, Is.EqualTo(Enumerable.Range(1, 3).Select(n => $"node{n} {64 << 20} 50000 100000 20")));
            Assert.That(Directory.GetFiles(exported), Has.Length.EqualTo(3));
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    /// <summary>Here as well as on this machine's kernel: only version 2 keeps a group with limits from having processes beside them.</summary>
    [Test]
    public async Task The_package_is_installed_upgraded_and_purged_under_containers_that_have_limits_with_a_scope_and_without()
    {
        var tests = Path.Combine(LabHarness.Repository, "tests");
        var said = await CommandResult.RunAsync(
            Path.Combine(tests, "tools", "systemd-bed.sh"), ["--timeout", "600", "--", Path.Combine(tests, "SwarmNet.Cluster.Tests/Packaging/package-guest.sh"), LabHarness.Repository], 620);
        Assert.That(said.Lines[^1], Is.EqualTo("all held"), said.Output + said.Error);
    }
}
