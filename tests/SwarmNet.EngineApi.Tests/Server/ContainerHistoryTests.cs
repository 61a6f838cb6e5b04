using System.Collections.Concurrent;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>What <c>inspect</c> and the events say of a container's runs. The expected values are those of Docker Engine 28.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
[CancelAfter(90_000)]
internal sealed class ContainerHistoryTests : EmbeddedRuntime
{
    private const string State = """{{.State.Status}} {{.State.ExitCode}} {{ne .State.Error ""}} {{slice .State.StartedAt 0 1}}""";

    [Test]
    public async Task A_container_that_cannot_start_stays_created_and_does_not_die()
    {
        List<string> actions = [];
        Containers.Happened += happened => actions.Add(happened.Action);
        await DockerCommand.FailAsync(Engine, "run", "--name", "missing", "--network", "none", "box:1", "/missing");
        await DockerCommand.FailAsync(Engine, "start", "missing");
        await DockerCommand.FailAsync(Engine, "run", "--name", "guest", "--network", "container:missing", "box:1", Busybox, "true");
        await DockerCommand.FailAsync(Engine, "create", "--device", "/dev/unknown", "box:1", Busybox);

        Assert.That(await DockerAsync("inspect", "-f", State, "missing", "guest"), Is.EqualTo("created 127 true 0\ncreated 128 true 0\n"));
        Assert.That(actions, Is.EqualTo(["create", "create"]));
    }

    [Test]
    public async Task A_program_that_ends_at_once_is_never_shown_as_created_after_its_start()
    {
        ConcurrentQueue<ContainerState> states = [];
        Containers.Happened += happened =>
        {
            if (happened.Action == "start")
            {
                states.Enqueue(happened.Container.State);
            }
        };
        for (var run = 0; run < 5; run++)
        {
            await DockerAsync("run", "--network", "none", "box:1", Busybox, "true");
        }

        Assert.That(states, Has.Exactly(5).Items.And.All.EqualTo(ContainerState.Running));
    }

    [Test]
    public async Task The_files_of_a_failed_start_and_the_host_network_have_paths()
    {
        await DockerCommand.FailAsync(Engine, "run", "--name", "missing", "--network", "none", "box:1", "/missing");
        await DockerAsync("run", "-d", "--name", "hosted", "--network", "host", "box:1", Busybox, "sleep", "1000");

        var hosts = await DockerAsync("inspect", "-f", "{{.HostsPath}}", "missing");
        var sandbox = await DockerAsync("inspect", "-f", "{{.NetworkSettings.SandboxKey}}", "hosted");
        Assert.That(await File.ReadAllTextAsync(hosts.Trim()), Does.Contain("localhost"));
        Assert.That(new FileInfo(sandbox.Trim()).LinkTarget, Is.EqualTo(new FileInfo("/proc/self/ns/net").LinkTarget));
    }

    [Test]
    public async Task A_copy_reports_the_volumes_as_mounted_and_unmounted([Values("/data", "/missing")] string path)
    {
        await DockerAsync("create", "--name", "box", "--network", "none", "-v", "vol:/data", "box:1", Busybox);
        await Engine.SendAsync("HEAD", $"/v1.47/containers/box/archive?path={path}");

        var until = DateTimeOffset.UtcNow.ToString("O");
        var told = await DockerAsync("events", "--until", until, "-f", "type=volume", "--format", "{{.Action}} {{.Actor.ID}}");
        Assert.That(told, Is.EqualTo("mount vol\nunmount vol\n"));
    }

    [Test]
    public async Task A_container_on_none_can_be_connected_to_none_only()
    {
        var id = (await DockerAsync("create", "--network", "none", "box:1", Busybox)).Trim();

        await Containers.ConnectAsync(id, "none", new(), default);
        Assert.That(() => Containers.ConnectAsync(id, "bridge", new(), default), Throws.Exception.With.Message.Contain("(none) mode"));
    }

    [Test]
    public async Task A_failed_start_keeps_the_times_of_the_last_run()
    {
        await DockerAsync("run", "--name", "once", "--network", "none", "box:1", Busybox, "rm", Busybox);
        var times = await DockerAsync("inspect", "-f", "{{.State.StartedAt}} {{.State.FinishedAt}}", "once");
        await DockerCommand.FailAsync(Engine, "start", "once");

        Assert.That(await DockerAsync("inspect", "-f", State, "once"), Is.EqualTo("exited 127 true 2\n"));
        Assert.That(await DockerAsync("inspect", "-f", "{{.State.StartedAt}} {{.State.FinishedAt}}", "once"), Is.EqualTo(times));
    }

    [Test]
    public async Task A_restarted_container_shows_when_it_last_ended()
    {
        await DockerAsync("run", "-d", "--name", "again", "--network", "none", "box:1", Busybox, "sleep", "300");
        await DockerAsync("kill", "again");
        var ended = await DockerAsync("inspect", "-f", "{{.State.FinishedAt}}", "again");
        await DockerAsync("start", "again");

        Assert.That(await DockerAsync("inspect", "-f", "{{.State.FinishedAt}}", "again"), Is.EqualTo(ended).And.StartWith("2"));
    }

    [Test]
    public async Task A_container_is_never_created_again_while_its_policy_restarts_it()
    {
        await DockerAsync("run", "-d", "--name", "job", "--network", "none", "--restart", "on-failure:3", "box:1", Busybox, "false");
        HashSet<ContainerState> seen = [];
        while (Containers.List().Single(container => container.Name == "job") is var job
            and not { State: ContainerState.Exited, Restarts: 3 })
        {
            seen.Add(job.State);
            await Task.Delay(1, TestContext.CurrentContext.CancellationToken);
        }

        Assert.That(seen, Has.No.Member(ContainerState.Created));
    }

    [Test]
    public async Task A_working_directory_is_made_in_a_new_read_only_volume()
    {
        var output = await DockerAsync("run", "--network", "none", "-v", "new:/data:ro", "-w", "/data/sub", "box:1", Busybox, "pwd");
        Assert.That(output, Is.EqualTo("/data/sub\n"));
    }

    [Test]
    public async Task A_working_directory_is_made_with_the_container_and_its_parents_stay_as_they_are()
    {
        string[] stat = [Busybox, "stat", "-c", "%a %u", "/bin"];
        await DockerAsync("create", "--name", "idle", "--network", "none", "-w", "/bin/a/b", "box:1", Busybox);
        var changes = (await DockerAsync("diff", "idle")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var above = await DockerAsync(["run", "--network", "none", "-w", "/bin/a/b", "box:1", .. stat]);

        Assert.That(changes, Is.EqualTo(["C /bin", "A /bin/a", "A /bin/a/b"]));
        Assert.That(above, Is.EqualTo(await DockerAsync(["run", "--network", "none", "box:1", .. stat])));
    }

    [Test]
    public async Task A_working_directory_that_cannot_be_made_is_not_a_missing_program()
    {
        await DockerCommand.FailAsync(
            Engine, "run", "--name", "lost", "--network", "none", "-v", "bare:/data:ro,nocopy", "-w", "/data/sub", "box:1", Busybox);
        Assert.That(await DockerAsync("inspect", "-f", State, "lost"), Is.EqualTo("created 128 true 0\n"));
    }

    [Test]
    public async Task A_container_that_has_left_all_networks_keeps_its_mode_and_is_on_none_only_when_it_is_connected()
    {
        await DockerAsync("create", "--name", "alone", "box:1", Busybox);
        var id = Containers.List().Single().Id;
        await Containers.DisconnectAsync(id, "bridge", CancellationToken.None);
        Assert.That(await ShownAsync(), Is.EqualTo("default 0\n"));

        await Containers.ConnectAsync(id, "none", new(), CancellationToken.None);
        Assert.That(await ShownAsync(), Is.EqualTo("default 1\nalone\n"));

        async Task<string> ShownAsync() =>
            await DockerAsync("inspect", "-f", "{{.HostConfig.NetworkMode}} {{len .NetworkSettings.Networks}}", "alone")
            + await DockerAsync("ps", "-a", "-f", "network=none", "--format", "{{.Names}}");
    }

    [Test]
    public async Task A_failed_start_removes_a_container_that_asks_for_it([Values("start", "restart")] string verb)
    {
        await DockerAsync("create", "--name", "idle", "box:1", Busybox);
        await DockerAsync("create", "--name", "guest", "--rm", "--network", "container:idle", "box:1", Busybox);
        await DockerCommand.FailAsync(Engine, verb, "guest");
        Assert.That(Containers.List().Select(container => container.Name), Is.EqualTo(["idle"]));
    }

    [Test]
    public async Task A_commit_keeps_a_cleared_entrypoint_apart_from_the_command()
    {
        await DockerAsync("create", "--name", "source", "--entrypoint", "", "box:1", Busybox, "true");
        await DockerAsync("commit", "source", "made:1");
        var shown = await DockerAsync("inspect", "-f", "{{.Config.Entrypoint}} {{.Config.Cmd}}", "made:1");
        Assert.That(shown, Is.EqualTo($"[] [{Busybox} true]\n"));
    }

    [Test]
    public async Task A_commit_keeps_volumes_adds_no_defaults_and_names_its_tag_in_the_event()
    {
        List<KeyValuePair<string, string>> details = [];
        Containers.Happened += happened => details.AddRange(happened.MoreDetails);
        await DockerAsync("create", "--name", "source", "-v", "/data", "box:1", Busybox);
        await DockerAsync("commit", "-m", "note", "source", "made:1");

        Assert.That(await DockerAsync("inspect", "-f", "{{.HostConfig.NetworkMode}}", "source"), Is.EqualTo("default\n"));
        var config = await DockerAsync("inspect", "-f", "{{json .Config}}", "made:1");
        Assert.That(config, Does.Contain("""Volumes":{"/data":{}}""").And.Not.Contain("PATH=").And.Not.Contain("""WorkingDir":"/"""));
        Assert.That(details.Select(detail => $"{detail.Key}={detail.Value}"), Is.EqualTo(["comment=note", "imageRef=made:1"]));
    }
}
