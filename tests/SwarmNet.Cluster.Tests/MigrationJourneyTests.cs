namespace SwarmNet.Cluster.Tests;

/// <summary>A manager and a worker change from the installed Docker Engine to SwarmNet.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class MigrationJourneyTests
{
    private const string Tasks = "service ps -f desired-state=running --format '{{.Name}} {{.Node}} {{.ID}}' notes";

    [Test]
    public async Task A_task_keeps_its_node_its_secret_and_the_data_in_its_volume()
    {
        await using var site = new MigrationSite(isRecent: false);
        var manager = await site.AddAsync();
        var worker = await site.AddAsync();
        var token = await manager.RunAsync(
            $"docker swarm init --advertise-addr {manager.Address} >/dev/null; docker swarm join-token -q worker");
        await worker.RunAsync($"docker swarm join --token {token} {manager.Address}:2377");
        await manager.RunAsync("""
            echo started | docker secret create word -
            docker service create -d --no-resolve-image --name notes --constraint node.role==worker --secret word --stop-signal KILL \
                --mount src=data,dst=/data busybox sh -c 'cat /run/secrets/word >>/data/notes; exec sleep 3600'
            """);
        await worker.UntilAsync("cat /var/lib/docker/volumes/data/_data/notes 2>&1", "started");
        var before = await manager.RunAsync($"docker {Tasks}");

        await manager.MigrateAsync();
        await worker.MigrateAsync();

        await worker.UntilAsync("swarm exec $(swarm ps -qf name=^notes) cat /data/notes 2>&1", "started", "started");
        await manager.UntilAsync("swarm node ls --format '{{.Hostname}} {{.Status}}'", $"{manager.Name} Ready", $"{worker.Name} Ready");
        Assert.That(await manager.RunAsync($"swarm {Tasks}"), Is.EqualTo(before));
    }
}
