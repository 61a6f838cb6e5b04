namespace SwarmNet.Cluster.Tests;

/// <summary>A host whose Docker units cannot be masked migrates, reboots and goes back.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
public sealed class SystemdMigrationTests
{
    private const string Tasks = "service ps -q --no-trunc db";

    [Test]
    public async Task A_task_gets_its_grace_period_and_Docker_stays_off_after_a_reboot()
    {
        await using var site = new MigrationSite(isRecent: false);
        var host = await site.AddAsync();

        // Saving takes longer than Docker waits, and writes more output than a pipe usually holds.
        await host.RunAsync($"""
            docker swarm init --advertise-addr {host.Address}
            docker service create -d --no-resolve-image --name db --stop-grace-period 40s --stop-signal USR1 --mount source=db,target=/d \
                --health-cmd true --health-interval 1s --health-timeout 1s \
                busybox sh -c 'trap "seq 50000; sleep 14; echo saved >>/d/state; exit" USR1; sleep 1d & wait'
            """);
        await host.UntilAsync("docker service ls --format '{{.Replicas}}'", "1/1");
        var task = await host.RunAsync($"docker {Tasks}");

        Assert.That(await host.RunAsync("swarm migrate"), Does.Contain("Waiting up to 40 s for db.1").And.Not.Contain("is killed"));
        await host.UntilAsync("swarm exec db.1 cat /d/state", "saved");
        Assert.That(await host.RunAsync($"swarm {Tasks}"), Is.EqualTo(task), "Docker has not replaced the task");
        Assert.That(
            await host.RunAsync("swarm exec db.1 touch /d/new; swarm run --rm -v /var/lib/docker/volumes/db/_data:/d:ro busybox ls /d"),
            Does.Contain("new"));

        await host.RebootAsync();
        Assert.That(await host.RunAsync("systemctl is-active docker.service docker.socket || true"), Is.EqualTo("inactive\ninactive"));
        await host.UntilAsync("swarm exec db.1 cat /d/state", "saved");

        const string Guard = "/etc/systemd/system/docker.service.d/zz-swarmnet.conf";
        await host.RunAsync($"echo '# mine' >>{Guard}");
        Assert.That(await host.RefusedAsync("--back --return-data"), Does.Contain($"{Guard} has been edited"));
        await host.RunAsync($"rm {Guard}; systemctl daemon-reload; swarm migrate --back --return-data");
        Assert.That(
            await host.RunAsync("systemctl is-active docker.service; ls /var/lib/docker/volumes/db/_data"),
            Is.EqualTo("active\nnew\nstate"));
    }
}
