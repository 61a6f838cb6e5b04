using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>The stock <c>docker</c> command on containers of the embedded engine.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class EmbeddedRuntimeTests : EmbeddedRuntime
{
    [TestCase("rm db", false, true)]
    [TestCase("container prune -f", false, true)]
    [TestCase("rm -v db", true, true)]
    [TestCase("rm -v db", false, false)]
    public async Task An_anonymous_volume_goes_only_when_that_is_asked_for_and_nobody_else_has_it(string removal, bool isShared, bool stays)
    {
        await DockerAsync("run", "--network", "host", "--name", "db", "-v", "/data", "box:1", Busybox, "touch", "/data/rows");
        var volume = Containers.Volumes.List().Single();
        if (isShared)
        {
            // As Compose replaces a container.
            await DockerAsync("create", "--network", "host", "-v", $"{volume.Name}:/data", "box:1", Busybox);
        }

        await DockerAsync(removal.Split(' '));
        await Containers.ResumeAsync(CancellationToken.None);
        Assert.That(Containers.List(), Has.Count.EqualTo(isShared ? 1 : 0));
        Assert.That(File.Exists(Path.Combine(volume.Path, "rows")), Is.EqualTo(stays));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_tasks_container_is_listed_read_entered_and_stopped(CancellationToken cancellationToken)
    {
        var spec = new ContainerSpec { Image = "box:1" };
        spec.Command.Add([Busybox, "sh", "-c", "echo to output; echo to error >&2; exec /bin/busybox sleep 300"]);
        var made = await Containers.CreateAsync(new ContainerConfig { Name = "made.1.task1", Spec = spec, Owner = "task1", Host = new HostOptions { NetworkMode = "host" } }, cancellationToken);
        await Containers.ConnectAsync(made.Id, new Sandbox("", [], ""), cancellationToken);
        await Containers.StartAsync(made.Id, cancellationToken);

        Assert.That(await DockerAsync("ps"), Does.Contain("made.1.task1").And.Contain("box:1").And.Contain("Up "));
        Assert.That(await DockerAsync("inspect", "-f", "{{.State.Running}} {{.Config.Image}} {{.Config.Labels.from}}", "made.1.task1"), Is.EqualTo("true box:1 image\n"));

        // A container counts as started before its shell has written anything.
        var log = "";
        while (!log.Contains("to output", StringComparison.Ordinal) || !log.Contains("to error", StringComparison.Ordinal))
        {
            Assert.That(cancellationToken.IsCancellationRequested, Is.False, $"the log stays incomplete: {log}");
            log = await DockerAsync("logs", "made.1.task1");
        }

        Assert.That(await DockerAsync("exec", "made.1.task1", "/bin/busybox", "echo", "inside"), Is.EqualTo("inside\n"));
        Assert.That(await DockerCommand.RunAsync(Engine, "through\n", "exec", "-i", "made.1.task1", "/bin/busybox", "cat"), Is.EqualTo("through\n"));
        Assert.That(await DockerAsync("stop", "-t", "1", "made.1.task1"), Is.EqualTo("made.1.task1\n"));
        Assert.That(await DockerAsync("ps", "-a"), Does.Contain("Exited ("));

        await using var late = Containers.Attach(made.Id);
        Assert.That(await late.Output.ReadAsync(new byte[1], cancellationToken), Is.Zero, "no next start is awaited");
        Assert.That(await late.WaitAsync(cancellationToken), Is.EqualTo(Containers.List().Single().ExitCode));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task People_run_containers_and_nothing_of_their_output_is_missing(CancellationToken cancellationToken)
    {
        Assert.That(await DockerAsync("run", "--rm", "--network", "none", "box:1", "/bin/busybox", "echo", "hello"), Is.EqualTo("hello\n"));
        Assert.That(Containers.List(), Is.Empty, "--rm");
        Assert.That(
            await DockerCommand.RunAsync(Engine, "in\nand out\n", "run", "-i", "--rm", "--network", "none", "box:1", "/bin/busybox", "cat"), Is.EqualTo("in\nand out\n"));
        var lines = await DockerAsync("run", "--name", "count", "--network", "none", "box:1", "/bin/busybox", "seq", "100000");
        Assert.That(lines.Split('\n'), Has.Length.EqualTo(100_001));
        Assert.That(await DockerAsync("start", "-a", "count"), Is.EqualTo(lines), "once more");
        Assert.That((await DockerAsync("logs", "count")).Length, Is.EqualTo(2 * lines.Length));
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task The_shortest_containers_have_their_own_exit_code(CancellationToken cancellationToken)
    {
        for (var i = 0; i < 40; i++)
        {
            var id = (await DockerAsync("create", "--network", "none", "box:1", "/bin/busybox", "true")).Trim();
            await Containers.StartAsync(id, cancellationToken);
            Assert.That(await Containers.WaitAsync(id, WaitCondition.NotRunning, cancellationToken), Is.Zero, $"start {i}");
            await Containers.RemoveAsync(id, force: false, cancellationToken);
        }
    }

    [Test]
    [CancelAfter(90_000)]
    public async Task A_container_gets_the_volumes_of_another_and_a_killed_one_has_ended()
    {
        await DockerAsync(
            "run", "-d", "--name", "store", "--network", "none", "-v", "/data", "-v", "/etc:/host:ro", "box:1", "/bin/busybox", "sh", "-c",
            "echo kept >/file; echo kept >/data/file; exec /bin/busybox sleep 300");
        Assert.That(
            await DockerAsync(
                "run", "--rm", "--network", "none", "--volumes-from", "store:ro", "-v", "/tmp:/host", "box:1", "/bin/busybox", "sh", "-c",
                "until /bin/busybox test -s /data/file; do /bin/busybox sleep 0.02; done; "
                    + "/bin/busybox cat /data/file; (echo x >/data/file) 2>/dev/null || echo refused; "
                    + "echo >/host/swarmnet-test-x && /bin/busybox rm /host/swarmnet-test-x && echo own"),
            Is.EqualTo("kept\nrefused\nown\n"));
        await DockerAsync("kill", "store");
        Assert.That(await DockerAsync("inspect", "-f", "{{.State.Running}} {{.State.ExitCode}}", "store"), Is.EqualTo("false 137\n"));
        Assert.That(await DockerAsync("container", "prune", "-f"), Does.Match("Total reclaimed space: [1-9]"));
    }
}
