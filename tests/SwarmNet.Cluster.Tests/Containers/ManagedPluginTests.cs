using System.Text.Json.Nodes;
using SwarmNet.Engine.Tests;

namespace SwarmNet.Cluster.Tests;

/// <summary>Debian's rclone as a managed plugin, from its folder through a registry to a container and a service.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class ManagedPluginTests
{
    private const string Remote = "127.0.0.1:5000/team/rclone:1";

    [TestCase("docker", Category = "Long")]
    [TestCase("swarm")]
    public async Task A_plugin_from_a_registry_serves_a_container_and_a_service_across_a_restart_and_a_reboot(string client)
    {
        using var folder = new TemporaryFolder();
        await using var lab = await LabHarness.SwarmAsync(1, "plugin-" + client, engine: "own");
        await RclonePlugin.WriteAsync(folder["plugin"]);
        Directory.CreateDirectory(folder["remote"]);
        await File.WriteAllTextAsync(folder["serve.yml"], $$$"""
            {"version": "0.1", "storage": {"filesystem": {"rootdirectory": "{{{folder["registry"]}}}"}}, "http": {"addr": "127.0.0.1:5000"}}
            """);
        (await lab.OnAsync("node1", "sh", "-c", $"docker-registry serve {folder["serve.yml"]} </dev/null >/dev/null 2>&1 &")).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "curl", "127.0.0.1:5000")).ExitCode == 0, "the registry answers");

        await OkAsync("plugin", "create", Remote, folder["plugin"]);
        await OkAsync("plugin", "push", Remote);
        await OkAsync("plugin", "rm", Remote);
        Assert.That((await RunAsync(null, "pull", Remote)).Error, Does.Contain("is a plugin and not an image"));
        var refused = await RunAsync("n\n", "plugin", "install", Remote);
        Assert.That(
            refused.Output, Does.Contain(" - network: [host]\n - mount: []\n - device: [/dev/fuse]\n - capabilities: [CAP_SYS_ADMIN]\n"));
        Assert.That(refused.Error, Does.Contain("permission denied"));
        if (client == "swarm")
        {
            // The Docker CLI leaves the plugin installed.
            Assert.That((await RunAsync("y\n", "plugin", "install", Remote, "FIXED=2")).Error, Does.Contain("\"FIXED\" is not settable"));
        }

        Assert.That(await OkAsync("plugin", "ls", "-q"), Is.Empty);

        await OkAsync("plugin", "install", "--grant-all-permissions", "--disable", "--alias", "rc", Remote, $"remote={folder["remote"]}");
        await OkAsync("plugin", "set", "rc", "RCLONE_VERBOSE=1");
        await OkAsync("plugin", "upgrade", "--grant-all-permissions", "rc");
        await OkAsync("plugin", "enable", "rc");
        Assert.That(
            await OkAsync("plugin", "inspect", "-f", "{{.Enabled}} {{.PluginReference}} {{.Settings.Env}}", "rc"),
            Is.EqualTo($"true {Remote} [RCLONE_VERBOSE=1 FIXED=1]"));
        Assert.That(await OkAsync("info", "-f", "{{.Plugins.Volume}} {{.Containers}} {{.Images}}"), Is.EqualTo("[local rc:latest] 0 1"));
        string[] events = ["events", "--since", "1h", "--until", "0s", "-f", "plugin=rc:latest", "--format", "{{.Action}}"];
        await LabHarness.UntilAsync(async () => await OkAsync(events) == "pull\npull\nenable", "the events are there");

        await OkAsync("volume", "create", "-d", "rc", "-o", "remote=/remote", "data");
        await OkAsync(
            "run", "-d", "--name", "box", "--restart", "always", "--volume-driver", "rc:latest", "-v", "data:/v", "busybox", "sh", "-c",
            Writer("box"));
        await LabHarness.UntilAsync(
            async () => (await OkAsync("node", "inspect", "-f", "{{.Description.Engine.Plugins}}", "self"))
                .Contains("rc:latest", StringComparison.Ordinal),
            "the node reports the plugin");
        await OkAsync(
            "service", "create", "-dq", "--name", "web", "--no-resolve-image", "--stop-signal", "KILL", "--mount",
            "src=site,dst=/v,volume-driver=rc,volume-opt=remote=/remote", "busybox", "sh", "-c", Writer("web"));
        await WrittenAsync(1);

        (await lab.LabAsync(60, "stop", "--kill", "node1")).Ok();
        await lab.StartAsync("node1");
        await lab.ReplicasAsync("web", "1/1");
        Assert.That(await OkAsync("exec", "box", "cat", "/v/box0"), Is.EqualTo("box"));
        Assert.That((await lab.InServiceAsync("web", "cat", "/v/web0")).Ok().Text, Is.EqualTo("web"));
        Assert.That((await RunAsync(null, "plugin", "disable", "rc")).Error, Does.Contain("plugin rc:latest is in use"));

        (await lab.LabAsync(60, "stop", "--power-off", "node1")).Ok();

        // rclone 1.60 hangs for ever at its start if its state has an active mount.
        var installed = Path.Combine(lab.Folder, "node1/state/plugins/installed");
        var state = Directory.GetFiles(installed, "*.state", SearchOption.AllDirectories)[0];
        var volumes = JsonNode.Parse(await File.ReadAllTextAsync(state))!.AsArray();
        volumes.ToList().ForEach(volume => volume!["mounts"]!.AsArray().Clear());
        await File.WriteAllTextAsync(state, volumes.ToJsonString());
        await lab.StartAsync("node1");
        await WrittenAsync(2);

        await OkAsync("plugin", "disable", "--force", "rc");
        await OkAsync("rm", "--force", "box");
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "doctor")).Output.Contains("volume data", StringComparison.Ordinal),
            "the doctor names the volume that was not released", everyMs: 5000);
        await OkAsync("plugin", "rm", "--force", "rc");
        Assert.That((await lab.OnAsync("node1", "cat", "/proc/mounts")).Ok().Text, Does.Not.Contain("propagated-mount"));
        await WrittenAsync(2);

        Task<CommandResult> RunAsync(string? input, params string[] arguments) => CommandResult.RunAsync(
            client == "swarm" ? LabHarness.Binary : client, ["-H", "unix://" + lab.Socket("node1"), .. arguments], input: input);

        async Task<string> OkAsync(params string[] arguments) => (await RunAsync(null, arguments)).Ok().Text;

        static string Writer(string name) => $"file=/v/{name}$(ls /v | grep -c {name}); echo {name} >$file; exec sleep 9999";

        Task WrittenAsync(int starts) => LabHarness.UntilAsync(
            () => Task.FromResult(Directory.GetFiles(folder["remote"]).Count(file => new FileInfo(file).Length > 0) == 2 * starts),
            $"the container and the task have started {starts} times");
    }
}
