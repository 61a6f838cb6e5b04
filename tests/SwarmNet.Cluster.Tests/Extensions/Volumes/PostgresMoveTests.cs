namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

[Category("Kernel")]
[Category("Long")]
public sealed class PostgresMoveTests
{
    private const string Server = "export PATH=$PATH:$(echo /usr/lib/postgresql/*/bin); chown postgres /data; chmod 700 /data; "
        + "as='setpriv --reuid=postgres --regid=postgres --clear-groups'; "
        + "[ -e /data/PG_VERSION ] || $as initdb -D /data -A trust --no-locale; "
        + "exec $as postgres -D /data -h 127.0.0.1 -k /data";

    [Test]
    public async Task Every_committed_row_survives_two_drains()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "postgres");
        async Task<CommandResult> RunAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();
        var image = Path.Combine(lab.Folder, "postgres.tar");
        var script = Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh");
        (await CommandResult.RunAsync(script, [image, "postgresql-15", "postgresql-client-15", "dash", "coreutils", "util-linux"], 300))
            .Ok();
        await RunAsync("image", "import", image, "postgres:15");
        (await lab.SwarmAsync("node2", "image", "import", image, "postgres:15")).Ok();
        await lab.ServeAsync(
            "node1", "db", "1/1", "--volume-policy", "follow", "--stop-signal", "INT", "--mount", "source=data,target=/data",
            "postgres:15", "sh", "-c", Server);
        Task<CommandResult> SqlAsync(string sql) =>
            lab.SwarmAsync("node1", "exec", "db.1", "/usr/lib/postgresql/15/bin/psql", "-h", "127.0.0.1", "-U", "postgres", "-Atc", sql);
        await LabHarness.UntilAsync(async () => (await SqlAsync("create table t (n int)")).ExitCode == 0, "the table exists",
            everyMs: 1000);

        System.Collections.Concurrent.ConcurrentQueue<string> committed = [];
        using var done = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            for (var n = 1; !done.IsCancellationRequested; n++)
            {
                if ((await SqlAsync($"insert into t values ({n})")).Text == "INSERT 0 1")
                {
                    committed.Enqueue($"{n}");
                }
            }
        });
        List<string> nodes = [];
        try
        {
            for (var drains = 0; drains <= 2; drains++)
            {
                var wanted = committed.Count + 3;
                await LabHarness.UntilAsync(() => Task.FromResult(committed.Count >= wanted), "more rows are committed");
                nodes.Add((await RunAsync("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}", "db")).Text);
                if (drains < 2)
                {
                    await RunAsync("node", "update", "--availability", "drain", nodes[^1]);
                    await RunAsync("node", "update", "--availability", "active", nodes[^1]);
                }
            }
        }
        finally
        {
            await done.CancelAsync();
            await writing;
        }

        Assert.That(nodes[1], Is.Not.EqualTo(nodes[0]).And.Not.EqualTo(nodes[2]));
        Assert.That((await SqlAsync("select n from t")).Ok().Lines, Is.SupersetOf(committed));
    }
}
