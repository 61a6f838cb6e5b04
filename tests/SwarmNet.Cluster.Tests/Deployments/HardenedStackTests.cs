using SwarmNet.Engine.Tests;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Debian's servers as hardened stack files run them: not as root, without capabilities, on a read-only root file system.
/// </summary>
[Category("Kernel")]
[Category("Long")]
public sealed class HardenedStackTests
{
    private const string Stack = """
        x-hardened: &hardened
          image: servers:1
          read_only: true
          cap_drop: [ALL]
          security_opt: [no-new-privileges:true]
        services:
          web:
            <<: *hardened
            user: www-data
            command: [nginx, -e, /tmp/error.log, -c, /etc/web.conf]
            configs: [{source: web, target: /etc/web.conf}]
            volumes: [{type: tmpfs, target: /tmp}, {type: tmpfs, target: /var/lib/nginx, tmpfs: {mode: 01777}}]
            ports: [8080:80]
          cache:
            <<: *hardened
            user: redis
            command: [redis-server, --dir, /var/lib/redis, --appendonly, "yes", --protected-mode, "no"]
            volumes: [cache:/var/lib/redis]
            healthcheck: {test: [CMD, redis-cli, ping], interval: 2s, start_period: 60s}
          db:
            <<: *hardened
            user: postgres
            command: [/start]
            configs: [{source: start, target: /start, mode: 0555}]
            volumes: [db:/var/lib/postgresql, {type: tmpfs, target: /var/run/postgresql, tmpfs: {mode: 01777}}]
        volumes: {cache: {}, db: {}}
        configs: {web: {file: web.conf}, start: {file: start}}
        """;

    private const string Nginx = """
        daemon off;
        pid /tmp/nginx.pid;
        events {}
        http { access_log /dev/stdout; server { listen 80; return 200 "hardened"; } }
        """;

    private const string StartPostgres = """
        #!/bin/sh -e
        cd /usr/lib/postgresql/*/bin
        export PGDATA=/var/lib/postgresql/data
        ./initdb --auth=trust --no-sync
        echo 'host all all all trust' >>$PGDATA/pg_hba.conf
        exec ./postgres -h '*'
        """;

    // The script runs no installation scripts, so the data directories are added here. New volumes take their owners.
    private const string Build = """
        server=$(apt-cache depends postgresql | sed -n 's/^ *Depends: postgresql-//p')
        "$0" "$1/root.tar" dash tzdata nginx nginx-common redis-server redis-tools "postgresql-$server" "postgresql-client-$server"
        mkdir "$1/empty"
        tar -rf "$1/root.tar" -C "$1" --owner=101 --group=101 --transform 's,empty,var/lib/redis,' empty
        tar -rf "$1/root.tar" -C "$1" --owner=102 --group=102 --transform 's,empty,var/lib/postgresql,' empty
        """;

    [Test]
    public async Task Nginx_postgres_and_redis_serve_without_privileges()
    {
        using var folder = new TemporaryFolder();
        var script = Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh");
        (await CommandResult.RunAsync("bash", ["-ec", Build, script, folder.Path], 900)).Ok();
        foreach (var (name, text) in new[] { ("stack.yml", Stack), ("web.conf", Nginx), ("start", StartPostgres) })
        {
            await File.WriteAllTextAsync(folder[name], text + "\n");
        }

        await using var lab = await LabHarness.SwarmAsync(1, "images", engine: "own"); // The defaults of the own engine are the subject.
        (await lab.SwarmAsync("node1", 300, "import", folder["root.tar"], "servers:1")).Ok();
        (await lab.SwarmAsync("node1", "stack", "deploy", "--detach", "--resolve-image=never", "-c", folder["stack.yml"], "hard")).Ok();
        try
        {
            foreach (var service in new[] { "hard_web", "hard_cache", "hard_db" })
            {
                await lab.ReplicasAsync(service, "1/1");
                var status = await lab.InServiceAsync(service, "sh", "-c", "while read -r line; do echo $line; done </proc/1/status");
                Assert.That(status.Ok().Lines,
                    Does.Contain("CapBnd: 0000000000000000").And.Contain("NoNewPrivs: 1").And.None.StartsWith("Uid: 0 "));
                Assert.That((await lab.InServiceAsync(service, "sh", "-c", "echo >/var/log/new")).Error, Does.Contain("Read-only"));
            }

            await lab.AnswerersAsync("http://10.77.0.11:8080/", 1);
            Assert.That(await lab.CurlAsync("http://10.77.0.11:8080/", 1), Is.EqualTo(new[] { "hardened" }));
            var redis = await lab.InServiceAsync("hard_web", "sh", "-c", "redis-cli -h cache set a 1; redis-cli -h cache save");
            Assert.That(redis.Lines, Is.EqualTo(new[] { "OK", "OK" }));
            const string Query = "/usr/lib/postgresql/*/bin/psql -h db -U postgres -qtAc 'create table t as select 6 * 7; table t'";
            await LabHarness.UntilAsync(
                async () => (await lab.InServiceAsync("hard_web", "sh", "-c", Query)).Text == "42", "an answer of postgres", everyMs: 2000);
        }
        catch
        {
            foreach (var service in new[] { "hard_web", "hard_cache", "hard_db" })
            {
                var (tasks, log) = (await lab.SwarmAsync("node1", "service", "ps", "--no-trunc", service), await lab.SwarmAsync(
                    "node1", "service", "logs", "--tail", "20", service));
                await TestContext.Out.WriteLineAsync(tasks.Output + log.Output + log.Error);
            }

            throw;
        }
    }
}
