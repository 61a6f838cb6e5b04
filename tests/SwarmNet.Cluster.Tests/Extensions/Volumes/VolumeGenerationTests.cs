namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

/// <summary>The second thing that an operator does after a move. All tests share one swarm, and each has volumes of its own.</summary>
[Category("Kernel")]
[Parallelizable(ParallelScope.Self)]
[Category("Long")]
public sealed class VolumeGenerationTests
{
    private static readonly string[] s_sleeper = ["--stop-signal", "KILL", "--restart-delay", "0s", "busybox", "sleep", "1d"];

    private LabHarness _lab = null!;

    [OneTimeSetUp]
    public async Task StartAsync() => _lab = await LabHarness.SwarmAsync(3, "generations", engine: "own");

    [OneTimeTearDown]
    public async Task StopAsync() => await _lab.DisposeAsync();

    [TearDown]
    public async Task CleanAsync()
    {
        if (TestContext.CurrentContext.Result.Outcome.Status == NUnit.Framework.Interfaces.TestStatus.Failed)
        {
            TestContext.Out.WriteLine((await ShellAsync("swarm volume ls --cluster; swarm why")).Output);
        }

        await ShellAsync("swarm service rm $(swarm service ls -q); for n in 2 3; do swarm node update --availability active node$n; done");
    }

    [Test]
    public async Task An_old_copy_does_not_come_back_by_a_run_a_restore_or_a_release()
    {
        await ServeAsync("db", "node2", "--volume-policy", "stay", "--mount", "source=data,target=/d");
        await RunAsync($"swarm exec db.1 sh -c 'echo old >/d/row'; swarm backup {_lab.Folder}/backup; swarm volume move data node3");
        await AwaitAsync("db", "node3");
        await RunAsync("swarm exec db.1 sh -c 'echo new >/d/row'");
        Assert.That(
            (await _lab.SwarmAsync("node2", "run", "--rm", "-v", "data:/d", "busybox", "cat", "/d/row")).Error,
            Does.Contain("old copy").And.Contain("moved to node3"));

        await RunAsync($"swarm leave --force; swarm restore --advertise-addr 10.77.0.11 {_lab.Folder}/backup");
        await UntilAsync("swarm exec db.1 cat /d/row", "new");
        await UntilAsync("swarm volume ls --cluster --format '{{.Name}} {{.Node}} {{.Status}} {{.Generation}}'", "data node2 released 1");

        // The node with the old copy is the only one left.
        await RunAsync("""
            swarm service update -d --constraint-add node.role==worker db; swarm node update --availability drain node3
            swarm volume release data node3
            """);
        await AwaitAsync("db", "node2");
        Assert.That(await RunAsync("swarm exec db.1 ls /d"), Is.Empty);
    }

    [Test]
    public async Task The_current_copy_is_not_pruned_and_old_ones_do_not_pile_up()
    {
        await ServeAsync("files", "node2", "--volume-policy", "follow", "--mount", "source=files,target=/d");
        await RunAsync("swarm exec files.1 sh -c 'echo kept >/d/row'; swarm service stop files");
        await RunAsync("for n in 1 2 3 2 3; do swarm volume move files node$n; done");
        const string Copies = "echo $(swarm volume ls --cluster --format '{{.Name}}:{{.Node}}:{{.Generation}}' | grep ^files | sort)";
        await UntilAsync(Copies, "files:node2:5 files:node3:6");
        (await _lab.SwarmAsync("node3", "volume", "prune", "--all", "--force")).Ok();
        Assert.That((await ShellAsync("swarm volume rm --node node3 files")).Error, Does.Contain("current copy"));
        await RunAsync("swarm volume rm --node node2 files");
        await UntilAsync(Copies, "files:node3:6");
        Assert.That(await RunAsync("swarm volume export files | tar -xO ./row"), Is.EqualTo("kept"));

        // The export waits for its reader until the service has started.
        await RunAsync("head -c 30M /dev/urandom >big; tar -c big | swarm volume import files");
        var export = await ShellAsync("""
            swarm volume export files | { head -c 1 >first; swarm service start -d files >started
                until swarm exec files.1 true 2>error; do sleep 0.1; done; cat >rest; }
            """);
        Assert.That(export.ExitCode, Is.EqualTo(1));
        Assert.That(export.Error, Does.Contain("incomplete"));
    }

    [Test]
    public async Task Services_that_share_a_volume_move_as_one_or_the_drain_fails()
    {
        await ServeAsync(
            "main", "node2", "--volume-policy", "follow", "--mount", "source=rows,target=/d", "--mount", "source=wal,target=/w");
        await ServeAsync("sidecar", null, "--volume-policy", "follow", "--mount", "source=rows,target=/d");
        await ServeAsync("reader", null, "--mount", "source=rows,target=/d,readonly");
        await RunAsync("swarm exec main.1 sh -c 'echo row >/d/f; echo log >/w/f'");
        await RunAsync("swarm service update -d --constraint-add node.hostname!=node1 reader");
        Assert.That((await ShellAsync("swarm volume move wal node1")).Error, Does.Contain("reader.1 cannot run there"));

        await RunAsync("swarm node update --availability drain node2");
        await UntilAsync(
            "echo $(swarm exec main.1 cat /d/f /w/f; swarm exec sidecar.1 cat /d/f; swarm exec reader.1 cat /d/f)", "row log row row");

        var drain = await ShellAsync("swarm node update --availability drain node3");
        Assert.That(drain.ExitCode, Is.EqualTo(1), drain.Error);
        Assert.That(drain.Error, Does.Contain("reader.1 cannot run there"));
        await RunAsync("swarm service update -d --constraint-rm node.hostname!=node1 reader");
        await AwaitAsync("main", "node1");
    }

    [Test]
    public async Task A_policy_says_what_it_does_not_cover_and_takes_no_data_from_an_excluded_node()
    {
        Task<string> CreateAsync(string name, string flags) =>
            RunAsync($"swarm service create -d --no-resolve-image --name {name} {flags} {string.Join(' ', s_sleeper)} 2>&1");
        Assert.That(await CreateAsync("none", "--replicas 0 --volume-policy stay"), Does.Not.Contain("volume policy"));
        Assert.That(
            await CreateAsync(
                "bound", "--replicas 2 --constraint node.id==none --volume-policy stay --mount type=bind,source=/srv,target=/d"),
            Does.Contain("bind mount at /d"));
        Assert.That(
            await CreateAsync("fixed", "--replicas 0 --volume-policy follow "
                + "--mount source=fixed,target=/d,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/srv"),
            Does.Contain("cannot be moved"));

        await RunAsync($"swarm image import --change 'VOLUME /db/data' {await LabHarness.ImageAsync()} declared");
        (await _lab.SwarmAsync("node2", "run", "--rm", "-v", "pgdata:/d", "busybox", "touch", "/d/planted")).Ok();
        await UntilAsync("swarm volume ls --cluster --format '{{.Name}} {{.Node}}'", "pgdata node2");
        var warnings = await RunAsync("""
            swarm service create -d --no-resolve-image --name pg --volume-policy follow --constraint node.role==manager \
                --mount source=pgdata,target=/db --stop-signal KILL declared sleep 1d 2>&1
            """);
        Assert.That(warnings, Does.Not.Contain("cover the volume").And.Contain("pgdata on node2 is not used"));
        await AwaitAsync("pg", "node1");
        Assert.That(await RunAsync("swarm exec pg.1 ls /db"), Is.EqualTo("data"));
    }

    [Test]
    public async Task A_node_unpacks_an_archive_confined_to_its_volume_and_to_its_free_space()
    {
        // The import stays open until the test has seen the mounts of the tar that unpacks it.
        var writable = await RunAsync("""
            head -c 5M /dev/urandom >part; tar -cf part.tar part
            { head -c 2M part.tar
              until pid=$(pgrep -f -- "tar --file=- .*--directory=$PWD/.* --[e]xtract"); do sleep 0.1; done
              awk '$6 ~ /^rw/ { print $5, $6 }' "/proc/$pid/mountinfo" >writable
              tail -c +2097153 part.tar; } | swarm volume import --node node2 confined >imported
            cat writable
            """);
        Assert.That(writable, Does.Match(@"\A\S+/volumes/\S+ rw,nosuid,nodev,noexec\S*\z"));

        var volumes = (await _lab.SwarmAsync("node3", "info", "-f", "{{.DockerRootDir}}")).Ok().Text + "/volumes";
        (await _lab.OnAsync("node3", "mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", volumes)).Ok();
        try
        {
            var large = await ShellAsync("head -c 63M /dev/zero >large; tar -c large | swarm volume import --node node3 large");
            Assert.That(large.Error, Does.Contain("does not fit"));
        }
        finally
        {
            (await _lab.OnAsync("node3", "umount", volumes)).Ok();
        }
    }

    private Task<CommandResult> ShellAsync(string script) => CommandResult.RunAsync(
        "bash", ["-ec",
            $"set -o pipefail; cd {_lab.Folder}; swarm() {{ {LabHarness.Binary} -H unix://{_lab.Socket("node1")} \"$@\"; }}\n{script}"]);

    private async Task<string> RunAsync(string script) => (await ShellAsync(script)).Ok().Text;

    private Task UntilAsync(string script, string line) =>
        LabHarness.UntilAsync(async () => (await ShellAsync(script)).Lines.Contains(line), $"{script} prints {line}", 60, everyMs: 500);

    private Task AwaitAsync(string service, string node) =>
        UntilAsync($"swarm service ps -f desired-state=running --format '{{{{.Node}}}} {{{{.CurrentState}}}}' {service} | cut -d' ' -f1,2",
            $"{node} Running");

    /// <summary>A service goes to the node that has a volume of its name.</summary>
    private async Task ServeAsync(string name, string? node, params string[] flags)
    {
        if (node is not null)
        {
            var volume = flags.First(flag => flag.StartsWith("source=", StringComparison.Ordinal)).Split('=', ',')[1];
            (await _lab.SwarmAsync(node, "volume", "create", volume)).Ok();
            await UntilAsync(
                $"curl -s --unix-socket {_lab.Socket("node1")} http://host/swarmnet/cluster/volumes/{volume} | grep -o NodeID", "NodeID");
        }

        await _lab.ServeAsync("node1", name, "1/1", [.. flags, .. s_sleeper]);
    }
}
