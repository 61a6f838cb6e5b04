namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Three Docker managers and a worker become SwarmNet nodes while PostgreSQL takes writes. The leader has autolock and a data path address,
/// the database's host another data root, and the third manager the containerd image store where Docker has one.
/// The stack uses DNS round robin, because Docker's VIPs need IPVS, which not every kernel has.
/// </summary>
[TestFixture(true)]
[TestFixture(false)]
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[NonParallelizable]
public sealed class MigrationTests(bool isRecentDocker)
{
    private const string Nodes =
        "node ls --format '{{.Hostname}} {{.Status}} {{.Availability}}{{if .ManagerStatus}} manager{{end}}'";

    private const string Services = "service ls --format '{{.Name}} {{.Replicas}}'";
    private const string Bin = "/usr/lib/postgresql/15/bin";
    private const string Machine = "'/usr:/usr:ro', '/lib:/lib:ro', '/lib64:/lib64:ro', '/etc/passwd:/etc/passwd:ro'";
    private const string DockerRoot = "/var/lib/docker";
    private const string OtherRoot = "/var/lib/docker/second";

    private static readonly string[] _running =
        ["shop_db 1/1", "shop_writer 1/1", "shop_web 4/4", "once 0/0 (4/4 completed)", "pinned 1/1"];

    private MigrationSite _site = null!;
    private MigrationHost _leader = null!;
    private MigrationHost _database = null!;
    private MigrationHost _third = null!;
    private MigrationHost _worker = null!;

    private MigrationHost[] Hosts => [_leader, _database, _third, _worker];

    // The image is busybox, and PostgreSQL comes from the machine. The writer notes each committed row outside the swarm.
    private string Stack => $$"""
        version: "3.8"
        services:
          db:
            image: shop:1
            user: "65534"
            stop_signal: SIGINT
            command: [{{Bin}}/postgres, -D, /data, -h, "*", -k, /scratch]
            healthcheck: {test: [CMD, busybox, test, -S, /scratch/.s.PGSQL.5432], interval: 2s, retries: 60}
            volumes: [{{Machine}}, "data:/data", {type: tmpfs, target: /scratch, tmpfs: {size: 1000000} }]
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.role == manager, engine.labels.disk == ssd]} }
          writer:
            image: shop:1
            volumes: [{{Machine}}, "{{_site.Folder}}:/notes"]
            secrets: [sql]
            command:
              - sh
              - -c
              - |
                trap exit TERM
                while sleep 0.5; do
                  id=$$(cat /proc/sys/kernel/random/uuid)
                  PGCONNECT_TIMEOUT=2 timeout 5 {{Bin}}/psql -qh db -U nobody postgres -c "$$(cat /run/secrets/sql) ('$$id')" &&
                    echo $$id >>/notes/committed
                done
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.writes == yes]} }
          web:
            image: shop:1
            command: [sh, -c, "trap exit TERM; sleep 3600 & wait"]
            volumes: ["folder:/folder"]
            deploy: {mode: global, endpoint_mode: dnsrr}
        secrets: {sql: {external: true} }
        volumes: {data: {}, folder: {external: true} }
        """;

    [SetUp]
    public async Task DeployOnDockerAsync()
    {
        _site = new MigrationSite(isRecentDocker);
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", ["postgresql-15"], 900)).Ok();
        _leader = await _site.AddAsync();
        _database =
            await _site.AddAsync($$"""{"data-root": "{{OtherRoot}}", "labels": ["disk=ssd"], "insecure-registries": ["r.test:5000"]}""");
        _third = await _site.AddAsync(isRecentDocker ? """{"features": {"containerd-snapshotter": true}}""" : "{}");
        _worker = await _site.AddAsync();
        _leader.UnlockKey = await _leader.RunAsync($"""
            ip address add 10.77.0.151/24 dev eth0
            docker swarm init --advertise-addr {_leader.Address} --data-path-addr 10.77.0.151 --autolock >/dev/null
            docker swarm unlock-key -q
            """);
        foreach (var host in Hosts)
        {
            var token = await _leader.RunAsync($"docker swarm join-token -q {(host == _worker ? "worker" : "manager")}");
            host.UnlockKey = _leader.UnlockKey;
            await host.RunAsync($"""
                docker tag busybox shop:1
                mkdir /run/folder; echo kept >/run/folder/file
                docker volume create -o type=none -o o=bind -o device=/run/folder folder
                {(host == _leader ? "" : $"docker swarm join --token {token} {_leader.Address}:2377")}
                """);
        }

        await _database.RunAsync($"""
            docker volume create shop_data
            cd {OtherRoot}/volumes/shop_data/_data; chown nobody .
            docker run --rm --network none -u 65534 -v shop_data:/data -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro \
                -v /etc/passwd:/etc/passwd:ro shop:1 sh -ec \
                '{Bin}/initdb -N -A trust -D /data; echo "create table rows (id text)" | {Bin}/postgres --single -D /data postgres'
            echo 'host all all all trust' >>pg_hba.conf
            touch deleted-later
            """);

        // With the containerd store, an image has a digest although no registry has it.
        var digest = isRecentDocker ? "@" + await _third.RunAsync("docker inspect --format '{{.Id}}' shop:1") : "";
        await _leader.RunAsync($"""
            docker node update --label-add writes=yes {_worker.Name}
            printf 'insert into rows values' | docker secret create sql -
            docker service create -d --no-resolve-image --name once --mode global-job shop:1 echo
            docker service create -d --no-resolve-image --name pinned --restart-condition none --stop-signal KILL \
                --constraint node.hostname=={_third.Name} shop:1{digest} sleep 3600
            cat >{_site.Folder}/stack.yaml <<'END'
            {Stack}
            END
            docker stack deploy --resolve-image never -c {_site.Folder}/stack.yaml shop
            """);
        await _leader.UntilAsync($"docker {Services}", _running);
        await AssertRowsAsync();
    }

    [TearDown]
    public async Task TearDownAsync() => await _site.DisposeAsync();

    [Test]
    public async Task One_command_for_each_host_keeps_every_task_and_row()
    {
        var before = await IdentityAsync() + await TasksAsync();
        await AssertFirewallIsCheckedAsync();
        Assert.That(await _database.MigrateAsync("--check"), Does.Contain("Task shop_db.1 restarts here").And.Contain("labels"));
        Assert.That(await _worker.RefusedAsync(), Does.Contain("Migrate the leader first"));
        foreach (var host in Hosts)
        {
            await host.MigrateAsync();
        }

        await AssertMigratedAsync(before);
    }

    [Test]
    public async Task Kills_a_full_disk_and_the_way_back_lose_nothing()
    {
        var identity = await IdentityAsync();
        var before = identity + await TasksAsync();
        await _leader.KillAtEachStepAsync("TakeOver");
        var leaderState = await _leader.DockerStateAsync(DockerRoot);
        await _leader.KillAtEachStepAsync("Migrated");

        var volumes = $"{MigrationHost.Root}/volumes";
        await _database.RunAsync($"mount -t tmpfs -o size=20m tmpfs {volumes}");
        Assert.That(await _database.RefusedAsync(), Does.Contain("and the copies need"));
        await _database.RunAsync($"mount -o remount,size=200m {volumes}");
        await _database.KillAtEachStepAsync("RestartDaemon");
        await _database.RunAsync(
            $"head -c 5M /dev/urandom >{OtherRoot}/volumes/shop_data/_data/late; cat /dev/zero >{volumes}/.filler || true");
        var databaseState = await _database.DockerStateAsync(OtherRoot);
        Assert.That(await _database.RefusedAsync(), Does.Contain("No space left"));
        Assert.That(await _database.RunAsync("swarm ps -aq; swarm volume ls -q"), Is.Empty);

        // Its heartbeats have stopped, which would otherwise move its tasks.
        await _leader.UntilAsync($"swarm node inspect --format '{{{{.Status.State}}}}' {_database.Name}", "unknown");
        await _database.RunAsync($"rm {volumes}/.filler");
        await _database.KillAtEachStepAsync("Migrated");
        await _third.MigrateAsync();
        await _worker.MigrateAsync();
        await AssertRowsAsync();
        Assert.That(await _database.MigrateAsync(), Does.Contain("Nothing was changed"));
        await AssertMigratedAsync(before);
        Assert.That(await _leader.DockerStateAsync(DockerRoot), Is.EqualTo(leaderState));
        Assert.That(await _database.DockerStateAsync(OtherRoot), Is.EqualTo(databaseState));

        Assert.That(await _leader.RefusedAsync("--back --return-data"), Does.Contain("goes back last"));
        Assert.That(await _worker.RefusedAsync("--back"), Does.Contain("--return-data"));
        await _worker.MigrateAsync("--back --return-data=false");
        await _third.MigrateAsync("--back --return-data");
        await _database.KillAtEachStepAsync("WentBack", "--back --return-data");
        await _leader.UntilAsync("swarm node ls --format '{{.SwarmNetVersion}}' | grep -c '^0'", "1");

        // Docker does not know the new task, and its writable bind mount keeps it on a drained node.
        await _leader.RunAsync("swarm service update --force shop_writer");
        var output = await _leader.KillAtEachStepAsync("WentBack", "--back --return-data");
        Assert.That(output, Does.Match("swarm service start shop_(db|writer)"));
        await AssertNodesAsync();
        await AssertRowsAsync();
        Assert.That(await IdentityAsync(), Is.EqualTo(identity));

        // Docker does not restart a task with this policy.
        await _leader.RunAsync("docker service update -d --force pinned");
        await _leader.UntilAsync($"docker {Services}", _running);
        await _database.RunAsync($"rm {OtherRoot}/volumes/shop_data/_data/deleted-later; mount -o remount,size=400m {volumes}");
        before = identity + await TasksAsync();
        foreach (var host in Hosts)
        {
            await host.MigrateAsync();
        }

        await AssertMigratedAsync(before);
        Assert.That(await _database.RunAsync($"cd {volumes}; ls */_data/deleted-later"), Does.Match(@"^shop_data\.replaced-[^\n]*$"));
    }

    /// <summary>The IDs, CA, tokens and subnets. The Docker CLI reaches whichever daemon runs the swarm.</summary>
    private Task<string> IdentityAsync() => _leader.RunAsync("""
        docker info --format '{{.Swarm.Cluster.ID}} {{.Swarm.NodeID}}'
        docker node ls -q | sort
        docker swarm ca
        docker swarm unlock-key -q
        docker swarm join-token -q worker
        docker network inspect --format '{{.Id}} {{range .IPAM.Config}}{{.Subnet}}{{end}}' shop_default ingress
        docker service ls -q | sort
        docker secret ls -q
        docker service ps -q once | sort
        """);

    private Task<string> TasksAsync() =>
        _leader.RunAsync(
            "docker service ps -f desired-state=running --format '{{.Name}} {{.Node}} {{.ID}}' $(docker service ls -q) | sort");

    private Task AssertNodesAsync() =>
        _leader.UntilAsync($"docker {Nodes}", [.. Hosts.Select(host => $"{host.Name} Ready Active{(host == _worker ? "" : " manager")}")]);

    private async Task AssertMigratedAsync(string before)
    {
        await AssertNodesAsync();
        await _leader.UntilAsync($"swarm {Services} | grep -v once", [.. _running.Where(line => line[0] != 'o')]);
        await AssertRowsAsync();
        Assert.That(await IdentityAsync() + await TasksAsync(), Is.EqualTo(before));
        Assert.That(await _database.RunAsync("swarm info"), Does.Contain("r.test:5000"));

        // From the leader, so that its data path address is used.
        const string Web = "swarm exec $(swarm ps -qf name=^shop_web)";
        Assert.That(await _leader.RunAsync($"{Web} cat /folder/file; {Web} busybox nc -w 5 db 5432 </dev/null"), Is.EqualTo("kept"));
        await _leader.RunAsync($"""
            docker stack deploy --resolve-image never -c {_site.Folder}/stack.yaml shop
            swarm stack deploy --resolve-image never -c {_site.Folder}/stack.yaml shop
            swarm service update --label-add touched=yes shop_db
            """);
        await AssertRowsAsync();
        Assert.That(await IdentityAsync() + await TasksAsync(), Is.EqualTo(before), "after the redeploys");
    }

    /// <summary>Waits for a new row, and finds every row that was ever committed.</summary>
    private async Task AssertRowsAsync()
    {
        var path = Path.Combine(_site.Folder, "committed");
        string[] Committed() => File.Exists(path) ? File.ReadAllLines(path) : [];
        var count = Committed().Length;
        await LabHarness.UntilAsync(() => Task.FromResult(Committed().Length > count + 1), "the writer commits", seconds: 240);
        var committed = Committed();
        var rows = await _database.RunAsync(
            $"docker exec $(docker ps -qf name=^shop_db) {Bin}/psql -Ath /scratch -U nobody postgres -c 'select id from rows'");
        Assert.That(committed.Except(rows.Split('\n')), Is.Empty);
        TestContext.Progress.WriteLine($"All {committed.Length} committed rows are there.");
    }

    private async Task AssertFirewallIsCheckedAsync()
    {
        const string Rule = "-A DOCKER-USER -p tcp -m tcp --dport 8080 -j DROP";
        await _leader.RunAsync("docker service create -d --no-resolve-image --name closed --replicas 0 -p 8080:80 shop:1");
        await _leader.UntilAsync("docker service ls -f name=closed --format '{{.Ports}}'", ["*:8080->80/tcp"]);
        foreach (var host in new[] { _leader, _worker })
        {
            await host.RunAsync($"iptables -N DOCKER-USER || true; iptables {Rule}");
            Assert.That(await host.RefusedAsync(), Does.Contain(Rule).And.Contain("--ctorigdstport"));
            await host.RunAsync("iptables -F DOCKER-USER");
        }

        await _leader.RunAsync("docker service rm closed");
    }
}
