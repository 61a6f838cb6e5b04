using System.Diagnostics;
using System.Formats.Tar;
using SwarmNet.Engine;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public sealed class ManagedPluginTests
{
    private const string Interface = """ "interface": {"socket": "s", "types": ["docker.volumedriver/1.0"]} """;

    [Test]
    public async Task Rclone_serves_tasks_across_a_restart_of_the_daemon_and_its_own_crash()
    {
        using var folder = new TemporaryFolder();
        await using var node = await TestNode.StartAsync();
        await RclonePlugin.WriteAsync(folder["plugin"]);
        Directory.CreateDirectory(folder["remote"]);
        await CreateAsync(node, "rclone", folder["plugin"]);
        var marker = $"--user-agent={Guid.NewGuid()}";
        try
        {
            await Of(node).SetAsync("rclone", [$"remote.source={folder["remote"]}", $"args={marker}"], default);
            await Of(node).EnableAsync("rclone", 0, default);
            Assert.That(node.Engine.PluginVolumes.Drivers.Single(), Is.EqualTo("rclone:latest"));
            Assert.That((node.Engine.List().Count, node.Images.List().Count), Is.EqualTo((0, 1)));

            var writer = VolumePluginTests.Writer("rclone", "echo one >/v/file; trap 'echo two >/v/last; exit' TERM; sleep 999 & wait");
            writer.Spec.Container.StopGracePeriod.Seconds = 60;
            writer.Spec.Container.Mounts[0].VolumeOptions.DriverConfig.Options["remote"] = "/remote";
            await node.AssignAsync(writer);
            await node.ReachesAsync(writer, TaskState.Running);
            await TestNode.UntilAsync(() => File.Exists(folder["remote/file"]));
            await node.RestartAsync();
            Assert.That(() => Of(node).DisableAsync("rclone", false, default), Refused("is in use by the volume data"));
            Assert.That(() => Of(node).RemoveAsync("rclone", false, default), Refused("is in use"));
            writer.DesiredState = TaskState.Shutdown;
            await node.AssignAsync(writer);
            await node.ReachesAsync(writer, TaskState.Shutdown);
            Assert.That(await File.ReadAllTextAsync(folder["remote/last"]), Is.EqualTo("two\n"));

            // It keeps its volumes in its root file system, so this needs what the first run wrote there.
            using var crashed = Process.GetProcessesByName("rclone")
                .Single(process => File.ReadAllText($"/proc/{process.Id}/cmdline").Contains(marker, StringComparison.Ordinal));
            crashed.Kill();
            await crashed.WaitForExitAsync();
            await TestNode.UntilAsync(() => node.Engine.PluginVolumes.ListAsync(default).Result.Warnings.Count == 0);
            Assert.That(await node.Engine.PluginVolumes.InspectAsync("data", default), Is.Not.Null);
            var reader = VolumePluginTests.Writer("rclone:latest", "cat /v/file");
            await node.AssignAsync(reader);
            await node.ReachesAsync(reader, TaskState.Complete);
            Assert.That(await node.LogAsync(reader), Is.EqualTo("one\n"));
            await TestNode.UntilAsync(() => node.Engine.PluginVolumes.Problems.Count == 0);
        }
        finally
        {
            await node.Worker.RemoveAllAsync(default);
            await Of(node).RemoveAsync("rclone", force: true, default);
        }

        Assert.That(Directory.GetFiles(folder["remote"]), Has.Length.EqualTo(2));
        Assert.That(Directory.GetFileSystemEntries(Path.Combine(node.State, "plugins/layers")), Is.Empty);
    }

    [Test]
    public async Task A_plugin_that_exits_stays_disabled_and_its_last_line_is_shown()
    {
        await using var node = await TestNode.StartAsync();
        await CreateAsync(node, $$"""
            { {{Interface}}, "entrypoint": ["/busybox", "sh", "-c", "echo $0 $A $(pwd); exit 3"], "workdir": "/work",
              "args": {"name": "args", "settable": ["value"]}, "env": [{"name": "A", "settable": ["value"]}, {"name": "B", "value": "b"}] }
            """, withBusybox: true);
        await Of(node).SetAsync("p", ["args=first", "A.value=a=1"], default);
        Assert.That(() => Of(node).SetAsync("p", ["A=2", "B=2"], default), Refused("\"B\" is not settable"));
        Assert.That(() => Of(node).SetAsync("p", ["C=2"], default), Refused("setting \"C\" not found"));
        Assert.That(() => Of(node).SetAsync("p", ["A=" + new string('x', 128 << 10)], default), Refused("at most 131072 characters"));
        Assert.That(() => Of(node).EnableAsync("p", 0, default), Refused("exited with code 3: first a=1 /work"));
        Assert.That(Of(node).Inspect("p:latest").IsEnabled, Is.False);
        var none = new Dictionary<string, string>();
        Assert.That(
            () => node.Engine.PluginVolumes.CreateAsync("data", "p", none, none, "", default),
            Refused("found but disabled"));
    }

    [TestCase("""{"interface": {"socket": "s", "types": ["docker.csinode/1.0"]}}""", "type docker.csinode/1.0 are not supported")]
    [TestCase("""{"interface": {"socket": "s", "types": ["docker.volumedriver/1.0", "docker.authz/1.0"]}}""", "type docker.authz/1.0")]
    [TestCase("""{"interface": {"socket": "../s", "types": ["docker.volumedriver/1.0"]}}""", "must be a file name")]
    [TestCase("{" + Interface + """, "env": [null]}""", "a list contains null")]
    [TestCase("{" + Interface + """, "propagatedMount": "mnt"}""", "absolute path")]
    [TestCase("{}", "type (none)")]
    [TestCase("[", "config.json is invalid")]
    public async Task A_configuration_that_cannot_run_is_refused(string config, string reason)
    {
        await using var node = await TestNode.StartAsync();
        Assert.That(() => CreateAsync(node, config), Refused(reason));
        Assert.That(Of(node).List(), Is.Empty);
    }

    [Test]
    public async Task An_unreadable_record_is_kept_with_its_files_and_reported()
    {
        await using var node = await TestNode.StartAsync();
        var plugin = await CreateAsync(node, "{" + Interface + "}");
        var file = Path.Combine(node.State, "plugins/installed", plugin.Id, "plugin.json");
        var (record, layers) = (await File.ReadAllTextAsync(file), Directory.GetDirectories(Path.Combine(node.State, "plugins/layers")));
        await node.RestartAsync(() => File.WriteAllTextAsync(file, ""));
        await CreateAsync(node, "{" + Interface + "}", name: "other");
        await Of(node).RemoveAsync("other", false, default);
        Assert.That(node.Engine.PluginVolumes.Problems.Single().Subject, Is.EqualTo(Path.GetDirectoryName(file)));
        Assert.That(layers.All(Directory.Exists));

        await node.RestartAsync(() => File.WriteAllTextAsync(file, record));
        Assert.That((Of(node).Inspect(plugin.Id[..8]).Name, node.Engine.PluginVolumes.Problems.Count), Is.EqualTo(("p:latest", 0)));
    }

    private static ManagedPlugins Of(TestNode node) => node.Engine.PluginVolumes.Managed;

    private static NUnit.Framework.Constraints.Constraint Refused(string reason) =>
        Throws.TypeOf<ContainerException>().With.Message.Contains(reason);

    private static async Task<ManagedPlugin> CreateAsync(TestNode node, string config, bool withBusybox = false, string name = "p")
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder["rootfs"]);
        await File.WriteAllTextAsync(folder["config.json"], config);
        if (withBusybox)
        {
            File.Copy("/bin/busybox", folder["rootfs/busybox"]);
        }

        return await CreateAsync(node, name, folder.Path);
    }

    private static async Task<ManagedPlugin> CreateAsync(TestNode node, string name, string folder)
    {
        using var archive = new MemoryStream();
        await TarFile.CreateFromDirectoryAsync(folder, archive, includeBaseDirectory: false);
        archive.Position = 0;
        return await Of(node).CreateAsync(name, archive, default);
    }
}
