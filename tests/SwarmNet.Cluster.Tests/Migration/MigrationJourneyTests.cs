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
            docker service create -d --no-resolve-image --name spent --restart-max-attempts 1 --restart-delay 0s busybox false
            """);
        await worker.UntilAsync("cat /var/lib/docker/volumes/data/_data/notes 2>&1", "started");
        var before = await manager.RunAsync($"docker {Tasks}");
        await manager.UntilAsync("docker service ps --format '{{.DesiredState}}' spent", "Shutdown", "Shutdown");
        await worker.RunAsync("""
            mkdir /run/source; touch /run/source/file; chown 7:8 /run/source/file
            rsync -a -M--fake-super /run/source/ /var/lib/docker/volumes/data/_data/
            setsid -f rclone serve docker --config '' --base-dir /run/mounts --cache-dir /run/cache >/run/rclone.log 2>&1
            until [ -S /run/docker/plugins/rclone.sock ]; do sleep 0.1; done
            for name in nas/export db@store; do docker volume create -d rclone -o remote=/run/source $name; done
            """);

        Assert.That(await manager.MigrateAsync(), Does.Contain("spent has used up its restart attempts"));
        await worker.MigrateAsync();

        await worker.UntilAsync("swarm exec $(swarm ps -qf name=^notes) cat /data/notes 2>&1", "started", "started");
        await manager.UntilAsync("swarm node ls --format '{{.Hostname}} {{.Status}}'", $"{manager.Name} Ready", $"{worker.Name} Ready");
        Assert.That(await manager.RunAsync($"swarm {Tasks}"), Is.EqualTo(before));
        await worker.UntilAsync("swarm volume ls -qf driver=rclone", "db@store", "nas/export");
        Assert.That(
            await worker.RunAsync($$$"""
                swarm volume inspect -f '{{.Driver}}' nas/export; swarm volume rm nas/export
                rsync -a --fake-super -M--super {{{MigrationHost.Root}}}/volumes/data/_data/file /run/restored
                stat -c %u:%g /run/restored
                """),
            Is.EqualTo("rclone\nnas/export\n7:8"));
    }
}
