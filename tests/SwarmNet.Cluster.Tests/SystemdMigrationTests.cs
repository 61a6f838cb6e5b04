namespace SwarmNet.Cluster.Tests;

/// <summary>One host migrates, reboots and goes back under real systemd, with the units that Docker and SwarmNet ship.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
public sealed class SystemdMigrationTests
{
    private const string Tasks = "service ps -q --no-trunc db";

    private string _folder = null!;

    [SetUp]
    public async Task BootAsync()
    {
        _folder = Directory.CreateTempSubdirectory("systemd").FullName;
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", ["rsync", "systemd"], 900)).Ok();
        await HostAsync("boot", LabHarness.Binary);
    }

    [TearDown]
    public async Task HaltAsync()
    {
        await HostAsync("halt");
        (await CommandResult.RunAsync("rm", ["-rf", _folder])).Ok();
    }

    [Test]
    public async Task A_task_gets_its_grace_period_and_Docker_stays_off_after_a_reboot()
    {
        // Saving takes longer than Docker waits, and writes more output than a pipe usually holds.
        await RunAsync($"""
            docker import {await LabHarness.ImageAsync()} busybox
            docker swarm init --advertise-addr 10.77.0.51
            docker service create -d --no-resolve-image --name db --stop-grace-period 40s --stop-signal USR1 --mount source=db,target=/d \
                --health-cmd true --health-interval 1s --health-timeout 1s \
                busybox sh -c 'trap "seq 50000; sleep 14; echo saved >>/d/state; exit" USR1; sleep 1d & wait'
            """);
        await UntilAsync("docker service ls --format '{{.Replicas}}'", "1/1");
        var task = await RunAsync($"docker {Tasks}");

        Assert.That(await RunAsync("swarm migrate"), Does.Contain("Waiting up to 40 s for db.1").And.Not.Contain("is killed"));
        await UntilAsync("swarm exec db.1 cat /d/state", "saved");
        Assert.That(await RunAsync($"swarm {Tasks}"), Is.EqualTo(task), "Docker has not replaced the task");
        Assert.That(
            await RunAsync("swarm exec db.1 touch /d/new; swarm run --rm -v /var/lib/docker/volumes/db/_data:/d:ro busybox ls /d"),
            Does.Contain("new"));

        await HostAsync("halt");
        await HostAsync("boot", LabHarness.Binary);
        Assert.That(await RunAsync("systemctl is-active docker.service docker.socket || true"), Is.EqualTo("inactive\ninactive"));
        await UntilAsync("swarm exec db.1 cat /d/state", "saved");

        await RunAsync("swarm migrate --back --return-data");
        Assert.That(
            await RunAsync("systemctl is-active docker.service; ls /var/lib/docker/volumes/db/_data"), Is.EqualTo("active\nnew\nstate"));
    }

    private async Task<string> HostAsync(string verb, params string[] arguments) => (await CommandResult.RunAsync(
        $"{LabHarness.Repository}/tests/SwarmNet.Cluster.Tests/systemd-host.sh", [verb, _folder, .. arguments], 300)).Ok().Text;

    private Task<string> RunAsync(string script) => HostAsync("run", script);

    private Task UntilAsync(string script, string output) =>
        LabHarness.UntilAsync(async () => await RunAsync($"{script} || true") == output, $"{script} prints {output}", everyMs: 1000);
}
