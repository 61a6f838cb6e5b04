using System.Formats.Tar;
using System.Text;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>The stock <c>docker</c> command copies, compares, exports and commits the files of containers of the embedded engine.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class ContainerFileTests : EmbeddedRuntime
{
    private string Host => Path.GetDirectoryName(Engine.Socket)!;

    [Test]
    [CancelAfter(90_000)]
    public async Task Files_are_copied_into_and_out_of_containers_that_run_and_that_do_not([Values] bool isRunning)
    {
        await StartBoxAsync("mkdir /etc/inner; echo mine >/etc/passwd; busybox ln -s /etc /x; busybox ln -s x /y; echo in volume >/data/kept", "-v", "vol:/data");
        if (!isRunning)
        {
            await DockerAsync("stop", "-t", "0", "box");
        }

        Assert.That(await CatAsync("/etc/passwd"), Is.EqualTo("mine\n"));
        Assert.That(await CatAsync("/x/passwd"), Is.EqualTo("mine\n"), "a link of the container leads nowhere else");
        Assert.That(await CatAsync("/data/kept"), Is.EqualTo("in volume\n"));

        var source = Directory.CreateDirectory(Path.Combine(Host, "source"));
        await File.WriteAllTextAsync(Path.Combine(source.FullName, "new"), "from the host");
        await DockerAsync("cp", Path.Combine(source.FullName, "new"), "box:/y");
        await DockerAsync("cp", source.FullName, "box:/data/");
        Assert.That(File.Exists("/etc/new"), Is.False);
        Assert.That(await CatAsync("/etc/new"), Is.EqualTo("from the host"));

        Assert.That(await DockerCommand.FailAsync(Engine, "cp", Path.Combine(source.FullName, "new"), "box:/etc/hosts"), Does.Contain("device or resource busy"), "it is mounted");

        await DockerAsync("start", "box");
        Assert.That(await DockerAsync("exec", "box", Busybox, "cat", "/etc/new", "/data/source/new"), Is.EqualTo("from the hostfrom the host"));
        await DockerAsync("cp", "box:/etc", Path.Combine(Host, "copy"));
        Assert.That(Directory.Exists(Path.Combine(Host, "copy", "inner")));
        await DockerAsync("cp", "box:/", Path.Combine(Host, "all"));
        Assert.That(File.ReadAllText(Path.Combine(Host, "all", "data", "kept")), Is.EqualTo("in volume\n"));
        Assert.That(Directory.GetFileSystemEntries(Path.Combine(Host, "all", "proc")), Is.Empty);
        Assert.That(await DockerCommand.FailAsync(Engine, "cp", "box:/none", Host), Does.Contain("Could not find the file /none in container"));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task Nothing_is_copied_to_where_the_container_may_not_write()
    {
        await StartBoxAsync("true", "--read-only", "-v", "vol:/data:ro");
        var source = Path.Combine(Host, "new");
        await File.WriteAllTextAsync(source, "text");
        for (var round = 0; round < 2; round++)
        {
            Assert.That(await DockerCommand.FailAsync(Engine, "cp", source, "box:/bin/"), Does.Contain("marked read-only"));
            Assert.That(await DockerCommand.FailAsync(Engine, "cp", source, "box:/data/"), Does.Contain("marked read-only"));
            await DockerAsync("stop", "-t", "0", "box");
        }
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task Who_reads_files_of_a_stopped_container_holds_up_nobody(CancellationToken cancellationToken)
    {
        await StartBoxAsync("echo text >/file; echo kept >/data/file", "-v", "vol:/data");
        await DockerAsync("stop", "-t", "0", "box");
        using var files = await Containers.OpenFilesAsync(Containers.List().Single().Id, FileAccess.Read, cancellationToken);

        await DockerAsync("start", "box");
        using var archive = new MemoryStream();
        files.Export(archive, cancellationToken);
        files.Read("/data", archive, cancellationToken);
        Assert.That(Encoding.UTF8.GetString(archive.ToArray()), Does.Contain("text\n").And.Contain("kept\n"));

        await DockerAsync("rm", "-f", "box");
        Assert.That(() => files.Export(Stream.Null, cancellationToken), Throws.TypeOf<ContainerException>(), "half an archive is none");
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_copy_fails_if_the_container_stops_and_takes_its_volumes_along(CancellationToken cancellationToken)
    {
        await StartBoxAsync("echo text >/file; echo kept >/data/file", "-v", "vol:/data");
        using var files = await Containers.OpenFilesAsync(Containers.List().Single().Id, FileAccess.ReadWrite, cancellationToken);
        await DockerAsync("stop", "-t", "0", "box");

        using var archive = new MemoryStream();
        files.Read("/file", archive, cancellationToken);
        archive.Position = 0;

        Assert.That(() => files.Write("/data", archive, false, false, cancellationToken), Throws.Exception.Message.Contains("stopped"));
        Assert.That(() => files.Read("/data", Stream.Null, cancellationToken), Throws.Exception.Message.Contains("stopped"));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task The_network_files_are_empty_before_the_first_start()
    {
        await DockerAsync("create", "--name", "box", "--network", "none", "box:1", Busybox);
        Assert.That(await CatAsync("/etc/resolv.conf"), Is.Empty);
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task Copies_are_events()
    {
        await StartBoxAsync("true");
        var actions = new List<string>();
        Containers.Happened += happened => actions.Add(happened.Action);
        await CatAsync("/etc/hosts");
        await DockerAsync("cp", Busybox, "box:/");
        await DockerAsync("export", "-o", Path.Combine(Host, "export.tar"), "box");
        Assert.That(actions, Is.EqualTo(new[] { "archive-path", "extract-to-dir", "export" }));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task Changes_become_an_image()
    {
        await StartBoxAsync("echo base >/old; mkdir /folder; echo base >/folder/gone");
        Assert.That(await DockerAsync("diff", "box"), Is.EqualTo("A /folder\nA /folder/gone\nA /old\n"));
        await DockerAsync("commit", "-m", "first", "box", "made:1");
        await DockerAsync("rm", "-f", "box");

        await DockerAsync("run", "--name", "second", "--network", "none", "-e", "GIVEN=1", "made:1", Busybox, "sh", "-c", $"{Busybox} rm -r /old /folder; {Busybox} mkdir /folder; echo new >/folder/new");
        Assert.That((await DockerAsync("diff", "second")).Split('\n'), Is.EquivalentTo(new[] { "C /folder", "A /folder/new", "D /folder/gone", "D /old", "" }));
        var id = await DockerAsync("commit", "-a", "somebody", "-c", """CMD ["/bin/busybox","find","/folder","/old"]""", "second", "made:2");
        Assert.That(id, Does.StartWith("sha256:"));
        Assert.That(await DockerAsync("run", "--rm", "--network", "none", "made:2", Busybox, "ls", "/", "/folder"), Does.Contain("new").And.Not.Contain("gone").And.Not.Contain("old\n"));
        Assert.That(
            await DockerAsync("inspect", "-f", "{{.Author}} {{.Config.Cmd}} {{.Config.Labels.from}} {{.Config.Env}}", "made:2"),
            Does.StartWith("somebody [/bin/busybox find /folder /old] image [GIVEN=1]"));
        Assert.That(await DockerAsync("history", "made:2"), Does.Contain("first"));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_commit_takes_a_configuration_and_system_prune_cleans_up_after_it()
    {
        await DockerAsync("create", "--name", "first", "-e", "A=1", "box:1", "x");
        await DockerAsync("commit", "-c", "ENV A=2$A", "first", "made:1");
        await DockerAsync("create", "--name", "second", "made:1");
        var answer = await Engine.SendAsync("POST", "/v1.47/commit?container=second&repo=made:1", """{"Labels":{"given":"yes"}}""");
        Assert.That(answer.Status, Is.EqualTo(201), answer.Body);
        Assert.That(
            await DockerAsync("inspect", "-f", "{{.Config.Cmd}} {{.Config.Labels}} {{.Config.Env}}", "made:1"),
            Does.StartWith("[x] map[from:image given:yes] [").And.Contain("A=21").And.Not.Contain("A=1"));
        Assert.That((await DockerAsync("images", "-q")).Split('\n'), Has.Length.EqualTo(3), "the untagged parent is hidden");

        foreach (var tag in new[] { "box:0", "box:2" })
        {
            await DockerAsync("tag", "box:1", tag);
        }

        await DockerAsync("rm", "second");
        await DockerAsync("image", "prune", "-af");
        Assert.That(await DockerAsync("images", "-a", "--format", "{{.Repository}}:{{.Tag}}"), Is.EqualTo("box:1\n"));
        await DockerAsync("system", "prune", "-af", "--filter", "until=0s");
        Assert.That(await DockerAsync("images", "-aq"), Is.Empty);
        Assert.That((await Engine.SendAsync("POST", "/v1.47/build/prune")).Body, Does.Contain("\"SpaceReclaimed\":0"));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_name_that_is_not_text_is_listed_and_copied_and_an_empty_archive_meets_a_read_only_root()
    {
        await StartBoxAsync("mkdir /odd; echo 1 >/odd/$(busybox printf 'caf\\351')");
        Assert.That(await DockerAsync("diff", "box"), Does.Contain("A /odd/caf\uFFFD\n"));
        await DockerAsync("cp", "box:/odd", Host);
        Assert.That(Linux.FileNodes.List(Host + "/odd"), Is.EqualTo(new[] { "caf\uDCE9" }));
        Linux.FileTree.Remove(Host + "/odd");

        await DockerAsync("create", "--name", "sealed", "--read-only", "box:1", "x");
        Assert.That((await Engine.SendAsync("PUT", "/v1.47/containers/box/archive?path=/", "", "application/x-tar")).Status,
            Is.EqualTo(200));
        var refusal = await Engine.SendAsync("PUT", "/v1.47/containers/sealed/archive?path=/", "", "application/x-tar");
        Assert.That(refusal.Body, Does.Contain("container rootfs is marked read-only"));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task An_exported_file_system_has_nothing_that_is_mounted_in_it()
    {
        await StartBoxAsync("echo text >/file; echo secret >/data/kept", "-v", "vol:/data");
        var archive = Path.Combine(Host, "export.tar");
        await DockerAsync("export", "-o", archive, "box");
        var entries = new Dictionary<string, string>();
        using var reader = new TarReader(File.OpenRead(archive));
        while (await reader.GetNextEntryAsync(copyData: true) is { } entry)
        {
            entries.Add(entry.Name, entry is { DataStream: { } data, Length: < 100 } ? await new StreamReader(data, Encoding.UTF8).ReadToEndAsync() : "");
        }

        Assert.That(entries.Keys, Does.Contain("bin/busybox").And.Contain("proc/").And.Contain("data/").And.Contain("etc/hosts"));
        Assert.That(entries.Keys.Where(name => name.StartsWith("proc/", StringComparison.Ordinal) || name.StartsWith("data/", StringComparison.Ordinal)), Has.Exactly(2).Items);
        Assert.That(entries["file"], Is.EqualTo("text\n"));
    }

    /// <summary>Starts the container "box", which does something and then waits.</summary>
    private async Task StartBoxAsync(string script, params string[] options)
    {
        await DockerAsync(["run", "-d", "--name", "box", "--network", "none", .. options, "box:1", Busybox, "sh", "-c", $"export PATH=/bin; {script.Replace("mkdir", "busybox mkdir", StringComparison.Ordinal)}; echo ready; exec busybox sleep 300"]);
        var log = Containers.ReadLogAsync(Containers.List().Single(container => container.Config.Name == "box").Id, new ContainerLogQuery { Follow = true }, CancellationToken.None);
        await foreach (var entry in log)
        {
            if (entry.Line.Span.StartsWith("ready"u8))
            {
                return;
            }
        }

        Assert.Fail("the container ended early");
    }

    private async Task<string> CatAsync(string path)
    {
        var copy = Path.Combine(Host, Guid.NewGuid().ToString("N"));
        await DockerAsync("cp", "box:" + path, copy);
        return await File.ReadAllTextAsync(copy);
    }
}
