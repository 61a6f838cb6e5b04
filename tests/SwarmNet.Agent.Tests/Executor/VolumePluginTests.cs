using System.Diagnostics;
using System.Net.Sockets;
using SwarmNet.Engine;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public sealed class VolumePluginTests
{
    private static readonly Dictionary<string, string> s_none = [];

    [Test]
    public async Task Rclone_serves_a_task_across_a_restart_of_the_daemon()
    {
        using var folder = new TemporaryFolder();
        await using var node = await TestNode.StartAsync();
        Directory.CreateDirectory(node.Plugins);
        Directory.CreateDirectory(folder["remote"]);
        await File.WriteAllTextAsync(Path.Combine(node.Plugins, "rclone.spec"), $"unix://{folder["s.sock"]}\n");
        using var rclone = Process.Start(
            "rclone",
            [
                "serve", "docker", "--base-dir", folder["mounts"], "--socket-addr", folder["s.sock"], "--cache-dir", folder["cache"],
                "--config", "",
            ]);
        try
        {
            await TestNode.UntilAsync(() => File.Exists(folder["s.sock"]));
            var volumes = node.Engine.PluginVolumes;
            var task = Writer("rclone", "echo one >/v/file; trap 'echo two >/v/last; exit' TERM; sleep 999 & wait");
            task.Spec.Container.StopGracePeriod.Seconds = 60;
            task.Spec.Container.Mounts[0].VolumeOptions.DriverConfig.Options["remote"] = folder["remote"];
            await node.AssignAsync(task);
            await node.ReachesAsync(task, TaskState.Running);
            await TestNode.UntilAsync(() => File.Exists(folder["remote/file"]));
            await node.RestartAsync();
            Assert.That(IsMounted());

            task.DesiredState = TaskState.Shutdown;
            await node.AssignAsync(task);
            await node.ReachesAsync(task, TaskState.Shutdown);
            Assert.That((await File.ReadAllTextAsync(folder["remote/last"]), IsMounted()), Is.EqualTo(("two\n", false)));

            // The name alone leads to the plugin, and the files of a stopped container include the volume's.
            var reader = Writer("", "cat /v/file");
            await node.AssignAsync(reader);
            var id = (await node.ReachesAsync(reader, TaskState.Complete)).Container.ContainerId;
            Assert.That(await node.LogAsync(reader), Is.EqualTo("one\n"));
            using (var files = await node.Engine.OpenFilesAsync(id, FileAccess.Read, default))
            {
                Assert.That(files.Stat("/v/last").Bytes, Is.EqualTo(4));
            }

            await node.Worker.RemoveAllAsync(default);
            var volume = (await volumes.ListAsync(default)).Volumes.Single();
            Assert.That(await volumes.DescribeAsync(volume, default), Is.EqualTo((folder["mounts/data"], "local")));
            await volumes.TryRemoveAsync(volume, force: false, () => false, default);
            Assert.That((await volumes.ListAsync(default)).Volumes, Is.Empty);
            Assert.That(node.Engine.Volumes.List(), Is.Empty);
        }
        finally
        {
            rclone.Kill();
            await rclone.WaitForExitAsync();
            _ = IsMounted() && MountTable.Unmount(folder["mounts/data"]);
        }

        bool IsMounted() => MountTable.List().Any(mount => mount.MountPoint == folder["mounts/data"]);
    }

    [Test]
    public async Task A_plugin_that_hangs_blocks_only_its_own_volumes()
    {
        await using var node = await TestNode.StartAsync();
        Directory.CreateDirectory(node.Plugins);
        using var silent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        silent.Bind(new UnixDomainSocketEndPoint(Path.Combine(node.Plugins, "silent.sock")));
        silent.Listen();
        var (blocked, local) = (Writer("silent", "true"), Writer("", "touch /v/file"));
        local.Spec.Container.Mounts[0].Source = "other";
        await node.AssignAsync(blocked);
        using var call = await silent.AcceptAsync();
        await node.AssignAsync(local);

        await node.ReachesAsync(local, TaskState.Complete);
        await node.ReachesAsync(blocked, TaskState.Preparing);
        Assert.That(node.Engine.PluginVolumes.Drivers.Single(), Is.EqualTo("silent"));
    }

    [TestCase("other.spec", "", "plugin \"p\" not found")]
    [TestCase("p.spec", "nowhere", "must begin with unix://")]
    [TestCase("p.json", "[", "p.json")]
    [TestCase("p/p.json", """{"addr":"unix:///p","TLSConfig":{}}""", "TLSConfig is not supported")]
    public async Task A_plugin_that_cannot_be_used_is_refused_with_the_reason(string file, string content, string reason)
    {
        await using var node = await TestNode.StartAsync();
        Directory.CreateDirectory(Path.Combine(node.Plugins, "p"));
        await File.WriteAllTextAsync(Path.Combine(node.Plugins, file), content);
        Assert.That(
            () => node.Engine.PluginVolumes.CreateAsync("data", "p", s_none, s_none, "", default),
            Throws.TypeOf<ContainerException>().With.Message.Contains(reason));
        Assert.That(node.Engine.PluginVolumes.Find("data"), Is.Null);
    }

    private static SwarmTask Writer(string driver, string line) => TestNode.Shell(line, task => task.Spec.Container.Mounts.Add(new Mount
    {
        Type = Mount.Types.MountType.Volume,
        Source = "data",
        Target = "/v",
        VolumeOptions = new() { DriverConfig = new() { Name = driver } },
    }));
}
