using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Starts of a container after its host, its files or the engine's settings have changed.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
[CancelAfter(90_000)]
internal sealed class LaterStartTests : EmbeddedRuntime
{
    private readonly List<string> _folders = [];

    [TearDown]
    public void RemoveFolders() => _folders.FindAll(Directory.Exists).ForEach(folder => Directory.Delete(folder, recursive: true));

    [Test]
    public async Task The_engines_current_seccomp_profile_and_init_apply()
    {
        await RunAsync([], "grep", "-E", "^(Name|Seccomp):", "/proc/1/status");
        await RestartEngineAsync(options => options with { Init = true, Seccomp = new() { Mode = SeccompMode.Unconfined } });
        Assert.That(await DockerAsync("start", "-a", "box"), Is.EqualTo("Name:\tdocker-init\nSeccomp:\t0\n"));

        await RestartEngineAsync(options => options);
        Assert.That(await DockerAsync("start", "-a", "box"), Is.EqualTo("Name:\tbusybox\nSeccomp:\t2\n"));
    }

    [Test]
    public async Task A_restart_policy_waits_for_a_missing_data_folder_and_says_so()
    {
        var data = await LoseFolderAsync("/var/tmp");
        var waiting = await UntilAsync(box => box.Error.Length > 0);
        Assert.That(waiting.Error, Does.StartWith($"bind source path does not exist: {data}:"));
        Assert.That(await DockerCommand.FailAsync(Engine, "cp", "box:/data", "-"), Does.Contain($"does not exist: {data}"));
        Assert.That((waiting.State, Directory.Exists(data)), Is.EqualTo((ContainerState.Restarting, false)));

        Directory.CreateDirectory(data);
        var running = await UntilAsync(box => box.IsRunning);
        Assert.That((running.Error, running.Restarts), Is.EqualTo(("", 0)), "The engine's start uses up no attempt.");
    }

    [Test]
    public async Task A_restart_policy_creates_a_folder_that_a_boot_has_emptied()
    {
        var data = await LoseFolderAsync("/run");
        await UntilAsync(box => box.IsRunning);
        Assert.That(data, Does.Exist);
    }

    [Test]
    public async Task Failing_starts_end_when_the_policy_is_removed()
    {
        await DockerAsync("run", "-d", "--name", "owner", "--network", "none", "box:1", Busybox, "sleep", "300");
        await DockerAsync("run", "-d", "--name", "box", "--restart=always", "--network=container:owner", "box:1", Busybox, "sleep", "300");
        await DockerAsync("kill", "owner", "box");
        await RestartEngineAsync(options => options);
        await UntilAsync(box => box.Error.Length > 0);

        await DockerAsync("update", "--restart", "no", "box");
        Assert.That((await UntilAsync(box => box.State == ContainerState.Exited)).Error, Does.Contain("non running container"));
    }

    [Test]
    public async Task No_folder_takes_the_place_of_a_missing_file()
    {
        var file = Path.Combine(NewFolder("/run"), "settings");
        await File.WriteAllTextAsync(file, "");
        await RunAsync(["-v", $"{file}:/settings"], "true");
        File.Delete(file);

        Assert.That(await DockerCommand.FailAsync(Engine, "start", "box"), Does.Contain($"does not exist: {file}"));
        await DockerAsync("update", "--pids-limit", "50", "box");
        Assert.That(file, Does.Not.Exist);
    }

    [TestCase("ln -s /etc/passwd")]
    [TestCase("ln -s ../../../../../../../../../etc/passwd")]
    [TestCase("mkfifo")]
    [TestCase("truncate -s 1G")]
    public async Task An_account_file_that_is_no_small_file_of_the_container_is_not_read(string command)
    {
        await RunAsync([], "sh", "-c", $"{Busybox} {command} /etc/passwd 2>/dev/null; echo $HOME");
        Assert.That(await DockerAsync("diff", "box"), Does.Contain("A /etc/passwd"));
        Assert.That(await DockerAsync("start", "-a", "box"), Is.EqualTo("/\n"));
    }

    [Test]
    public async Task A_link_to_a_container_on_another_network_gives_a_warning([Values("none", "bridge")] string network)
    {
        await DockerAsync("create", "--name", "db", "--network", network, "box:1", Busybox);
        var answer = await Engine.SendAsync(
            "POST", "/v1.47/containers/create", """{"Image":"box:1","Cmd":["true"],"HostConfig":{"Links":["db"]}}""");
        Assert.That(answer.Body, Does.Contain(network == "none" ? "The link to db does not resolve" : "\"Warnings\":[]"));
    }

    private Task<string> RunAsync(string[] options, params string[] command) =>
        DockerAsync(["run", "--name", "box", "--network", "none", .. options, "box:1", Busybox, .. command]);

    private string NewFolder(string parent)
    {
        _folders.Add(Directory.CreateDirectory(Path.Combine(parent, $"swarmnet-{Guid.NewGuid():N}")).FullName);
        return _folders[^1];
    }

    /// <summary>Starts the engine as after a boot at which a container's folder is missing, and returns that folder.</summary>
    private async Task<string> LoseFolderAsync(string parent)
    {
        var data = NewFolder(parent);
        await RunAsync(["-d", "--restart", "always", "-v", $"{data}:/data"], "sleep", "300");
        await DockerAsync("kill", "box");
        Directory.Delete(data);
        await RestartEngineAsync(options => options);
        return data;
    }

    private async Task<ContainerRecord> UntilAsync(Func<ContainerRecord, bool> condition)
    {
        while (true)
        {
            if (Containers.List().Single(container => container.Name == "box") is var box && condition(box))
            {
                return box;
            }

            await Task.Delay(10, TestContext.CurrentContext.CancellationToken);
        }
    }
}
