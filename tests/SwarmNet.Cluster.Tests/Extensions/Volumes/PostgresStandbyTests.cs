using System.Globalization;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

/// <summary>It prints the freezes, which perf/README.md quotes.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class PostgresStandbyTests
{
    private const string Setup = "export PATH=$PATH:$(echo /usr/lib/postgresql/*/bin) PGHOST=/tmp PGUSER=postgres; "
        + "as='setpriv --reuid=postgres --regid=postgres --clear-groups'; ";

    // The write-ahead log has a volume of its own, so a copy recovers only if both show one instant.
    private const string Server = Setup + "chown postgres /data /wal; chmod 700 /data; "
        + "$as initdb -D /data -X /wal/log -A trust --no-locale; $as pg_ctl -D /data -o '-k /tmp' -w start; "
        + "pgbench -i -q -s 13; psql -Atc \"select 'size ' || pg_database_size('postgres')\"; exec pgbench -c 4 -R 50 -T 86400";

    private const string Check = Setup + "rm /data/postmaster.pid; $as pg_ctl -D /data -o '-k /tmp -c fsync=off' -t 300 -w start >&2; "
        + "psql -Atc 'select count(*), sum(delta), (select sum(abalance) from pgbench_accounts), "
        + "(select sum(tbalance) from pgbench_tellers), (select sum(bbalance) from pgbench_branches) from pgbench_history'";

    [Test]
    public async Task Every_copy_of_a_database_under_load_recovers_with_balances_that_add_up()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "pgbench", engine: "own");
        async Task<CommandResult> RunAsync(params string[] arguments) => (await lab.SwarmAsync("node1", 300, arguments)).Ok();
        var image = Path.Combine(lab.Folder, "postgres.tar");
        var script = Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh");
        (await CommandResult.RunAsync(script, [image, "postgresql-15", "postgresql-client-15", "dash", "coreutils", "util-linux"], 300))
            .Ok();
        await RunAsync("image", "import", image, "postgres:15");
        (await lab.SwarmAsync("node2", "image", "import", image, "postgres:15")).Ok();
        await RunAsync("volume", "create", "data");
        await lab.ServeAsync(
            "node1", "db", "1/1", "--volume-policy", "stay", "--mount", "source=data,target=/data", "--mount", "source=wal,target=/wal",
            "postgres:15", "sh", "-ec", Server);
        string? size = null;
        await LabHarness.UntilAsync(
            async () => (size = (await RunAsync("service", "logs", "--raw", "db")).Lines
                .FirstOrDefault(line => line.StartsWith("size ", StringComparison.Ordinal))) is not null,
            "the database is filled", seconds: 300, everyMs: 2000);
        var since = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

        var (count, rows) = (50, 0L);
        var (volumes, seen) = (Path.Combine(lab.Folder, "node2", "state", "volumes"), new HashSet<string>());
        var expiry = Path.Combine(lab.Folder, "node1", "state", "volumes", ".snapshots", "data", "expiry");
        for (var copy = 0; copy < count; copy++)
        {
            // One copy at a time, so that the check neither slows the next freeze down nor loses its files.
            var renewed = File.GetLastWriteTimeUtc(expiry);
            await RunAsync("service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=5s", "db");
            await LabHarness.UntilAsync(() => Task.FromResult(File.GetLastWriteTimeUtc(expiry) != renewed), "it has begun", everyMs: 50);
            await RunAsync("service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=1d", "db");
            await LabHarness.UntilAsync(() => Task.FromResult(New("data").Count > 0 && New("wal").Count > 0), "it has arrived", 600);
            var (data, wal) = (New("data").Single(), New("wal").Single());
            seen.UnionWith([data, wal]);
            (await CommandResult.RunAsync("sh", ["-ec", $"""
                cd '{lab.Folder}'; rm -rf check; mkdir check; cp -a '{data}/_data' check/data; cp -a '{wal}/_data' check/wal
                """])).Ok();
            var sums = (await lab.SwarmAsync(
                "node2", 400, "run", "--rm", "-v", $"{lab.Folder}/check/data:/data", "-v", $"{lab.Folder}/check/wal:/wal", "postgres:15",
                "sh", "-ec", Check)).Ok().Text.Split('|').Select(text => long.Parse(text, CultureInfo.InvariantCulture)).ToList();
            Assert.That(sums[1..], Is.All.EqualTo(sums[1]), $"copy {copy}");
            Assert.That(sums[0], Is.GreaterThan(rows), $"copy {copy}");
            rows = sums[0];
        }

        var events = (await RunAsync("events", "--since", $"{since}", "--until", "0s", "-f", "type=volume", "--format", "{{json .}}")).Lines
            .Select(line => JsonNode.Parse(line)!).Where(one => $"{one["Actor"]!["ID"]}" == "data").ToLookup(one => $"{one["Action"]}");
        List<long> Figures(string name) =>
            [.. events["copy"].Select(one => long.Parse($"{one["Actor"]!["Attributes"]![name]}", CultureInfo.InvariantCulture)).Order()];
        var (freezes, bytes) = (Figures("frozenMilliseconds"), Figures("bytes"));
        await TestContext.Progress.WriteLineAsync(
            $"{size}; {rows} transactions; {freezes.Count} copies, {events["copy-failed"].Count()} given up; frozen for "
            + $"{string.Join(' ', freezes)} ms, median {freezes[freezes.Count / 2]}; sent a median of {bytes[bytes.Count / 2]} bytes");

        List<string> New(string name) => [.. Directory.GetDirectories(volumes, $"{name}.standby-*").Except(seen)];
    }
}
