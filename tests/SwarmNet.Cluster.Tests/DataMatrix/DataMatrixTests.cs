namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>The manual's table "Where does my data live?" is what these tests observe with default settings.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class DataMatrixTests
{
    private static readonly Mishap[] s_all = Enum.GetValues<Mishap>()[1..];

    [Test]
    public async Task A_stack_of_Dockers_client_keeps_its_data_in_a_drain() => AssertAsInManual(await PlayAsync(
        LabHarness.Binary, "data-few", [Way.DockerStack], [MountKind.Shared, MountKind.OfImage, MountKind.Bound], [Mishap.Drain]));

    [Test]
    [Category("Long")]
    public async Task Every_mount_of_every_client_fares_as_the_manual_says() =>
        AssertAsInManual(await PlayAsync(LabHarness.Binary, "data-all", Enum.GetValues<Way>(), MountKind.All, s_all));

    [Test]
    [Category("Long")]
    public async Task Services_that_start_at_once_share_their_volume() =>
        AssertAsInManual(await PlayAsync(LabHarness.Binary, "data-once", Enum.GetValues<Way>(), [MountKind.Shared], []));

    [Test]
    [Category("Long")]
    public async Task Real_PostgreSQL_and_Redis_lose_nothing()
    {
        const string Sql = "/usr/lib/postgresql/15/bin/psql -h 127.0.0.1 -U postgres -v ON_ERROR_STOP=1 -Atqc";
        var postgres = MountKind.Named with
        {
            Name = "postgres",
            Image = "localhost/servers",
            Program = "export PATH=$PATH:/usr/lib/postgresql/15/bin; chown postgres /data; chmod 700 /data; "
                + "as='setpriv --reuid=postgres --regid=postgres --clear-groups'; "
                + "[ -e /data/PG_VERSION ] || $as initdb -D /data -A trust --no-locale; exec $as postgres -D /data -h 127.0.0.1 -k /data",
            Write = $"{Sql} \"create table if not exists t (n serial, v text); insert into t (v) values ('$1')\"",
            Read = $"{Sql} 'create table if not exists t (n serial, v text); select v from t order by n desc limit 1'",
        };

        // As in its official image, nothing but the image's VOLUME holds its data.
        var redis = MountKind.OfImage with
        {
            Name = "redis",
            Image = "localhost/servers",
            Program = "exec redis-server --dir /data --appendonly yes --appendfsync always",
            Write = "redis-cli -e set value $1",
            Read = "redis-cli -e get value",
        };
        var servers = Path.Combine(LabHarness.Repository, "artifacts", "data-matrix", "servers.tar");
        string[] packages =
            ["postgresql-15", "postgresql-client-15", "redis-server", "redis-tools", "dash", "coreutils", "util-linux", "tzdata"];
        Directory.CreateDirectory(Path.GetDirectoryName(servers)!);
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "debian-rootfs.sh"), [servers, .. packages], 600))
            .Ok();
        AssertAsInManual(await PlayAsync(LabHarness.Binary, "data-real", [Way.DockerStack], [postgres, redis], s_all, servers));
    }

    private static async Task<List<Outcome>> PlayAsync(
        string binary, string purpose, Way[] ways, MountKind[] kinds, Mishap[] mishaps, string? servers = null)
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(binary, 3, purpose);
        await lab.InitAsync(3);
        var busybox = await LabHarness.ImageAsync();
        foreach (var node in (string[])["node1", "node2", "node3"])
        {
            (await lab.SwarmAsync(node, "tag", "busybox", "localhost/plain")).Ok();
        }

        foreach (var image in kinds.Select(kind => kind.Image).Except(["localhost/plain"]))
        {
            await ImportAsync(lab, servers ?? busybox, image);
        }

        using var matrix = new Matrix(lab, binary, ways, kinds);
        return await matrix.PlayAsync(mishaps);
    }

    /// <summary>All nodes get the same content.</summary>
    private static async Task ImportAsync(LabHarness lab, string files, string image)
    {
        var saved = Path.Combine(lab.Folder, "image.tar");
        (await lab.SwarmAsync("node1", "image", "import", "--change", "VOLUME /data", files, image)).Ok();
        (await lab.SwarmAsync("node1", "image", "save", "-o", saved, image)).Ok();
        (await lab.SwarmAsync("node2", "image", "load", "-i", saved)).Ok();
        (await lab.SwarmAsync("node3", "image", "load", "-i", saved)).Ok();
    }

    private static void AssertAsInManual(List<Outcome> outcomes)
    {
        var rows = File.ReadLines(Path.Combine(LabHarness.Repository, "docs", "reference", "volumes.md"))
            .SkipWhile(line => line != "| mount | a restart | an update | a prune | a reboot | a dead host | a drain |")
            .TakeWhile(line => line.Length > 0).Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..])
            .ToDictionary(cells => cells[0]);
        string Expected(Outcome outcome) => outcome.Mishap == Mishap.Deployment ? "Kept" : rows[outcome.Kind.Row][(int)outcome.Mishap];
        Assert.That(outcomes, Is.Not.Empty);
        Assert.That(outcomes.Where(one => one.Text != Expected(one)).Select(one => $"{one.Slot} after {one.Mishap}: {one.Text}"), Is.Empty);
    }
}
