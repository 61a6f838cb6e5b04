using System.Diagnostics;
using System.Net.Sockets;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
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

    [Test]
    public async Task The_volume_driver_of_a_container_gets_its_anonymous_volumes_and_may_start_late()
    {
        await using var node = await TestNode.StartAsync(options => options with { PluginWait = TimeSpan.FromMinutes(1) });
        var spec = Writer("", "echo one >/v/file").Spec.Container;
        spec.Mounts[0].Source = "";
        var creating = node.Engine.CreateAsync(new ContainerConfig { Spec = spec, Host = new() { VolumeDriver = "fake" } }, default);
        await TestNode.UntilAsync(() => node.Engine.List() is [{ MountPoints.Count: 1 }]);
        using var plugin = new FakePlugin(node);
        var id = (await creating).Id;
        await node.Engine.StartAsync(id, default);
        await node.Engine.WaitAsync(id, WaitCondition.NotRunning, default);
        await node.Engine.RemoveAsync(id, force: false, default);

        Assert.That(await File.ReadAllTextAsync(Path.Combine(node.Plugins, "data/file")), Is.EqualTo("one\n"));
        Assert.That(string.Join(' ', plugin.Calls), Does.EndWith(" Mount Unmount Remove"));
        Assert.That(node.Engine.Volumes.List(), Is.Empty);
    }

    [Test]
    public async Task A_mount_without_a_driver_gets_the_volume_that_a_plugin_has_and_not_an_empty_one()
    {
        await using var node = await TestNode.StartAsync();
        using var plugin = new FakePlugin(node);
        await RunAsync(node, Writer("", "true"), TaskState.Complete);
        Assert.That((plugin.MountCalls, node.Engine.Volumes.List().Count), Is.EqualTo(("Mount Unmount", 0)));
        Assert.That((await node.Engine.PluginVolumes.InspectAsync("data", default))!.Status!.Value.GetPropertyCount(), Is.EqualTo(2));
    }

    [TestCase("""{"Err": "busy"}""", "busy", "Mount")]
    [TestCase("""{"Err": "\ud800"}""", "no JSON object", "Mount")]
    [TestCase("""{"Mountpoint": "here"}""", "is not absolute", "Mount Unmount")]
    public async Task Only_a_mount_that_the_plugin_has_made_is_unmounted(string reply, string reason, string calls)
    {
        await using var node = await TestNode.StartAsync();
        using var plugin = new FakePlugin(node) { Replies = { ["Mount"] = reply } };
        Assert.That((await RunAsync(node, Writer("fake", "true"), TaskState.Failed)).Err, Does.Contain(reason));
        await node.Worker.RemoveAllAsync(default);
        Assert.That(plugin.MountCalls, Is.EqualTo(calls));
    }

    [Test]
    public async Task A_refused_unmount_is_not_repeated_and_is_reported_until_the_volume_is_removed()
    {
        await using var node = await TestNode.StartAsync();
        using var plugin = new FakePlugin(node) { Replies = { ["Unmount"] = """{"Err": "busy"}""" } };
        await RunAsync(node, Writer("fake", "true"), TaskState.Complete);
        await node.Worker.RemoveAllAsync(default);
        await node.RestartAsync();
        var volumes = node.Engine.PluginVolumes;
        Assert.That(volumes.Problems.Select(problem => problem.Text).Single(), Does.Match("could not be released.*busy$"));
        await volumes.TryRemoveAsync(volumes.Find("data")!, force: false, () => false, default);
        Assert.That((plugin.MountCalls, volumes.Problems.Count), Is.EqualTo(("Mount Unmount", 0)));
    }

    [Test]
    public async Task An_unmount_that_the_plugin_has_missed_is_reported_and_arrives_before_the_next_mount()
    {
        await using var node = await TestNode.StartAsync();
        using (new FakePlugin(node))
        {
            await RunAsync(node, Writer("fake", "exec sleep 999"), TaskState.Running);
        }

        await node.Worker.RemoveAllAsync(default);
        await node.RestartAsync();
        Assert.That(node.Engine.PluginVolumes.Problems.Single().Remedy, Does.StartWith("start or enable the plugin fake"));
        using var plugin = new FakePlugin(node);
        await RunAsync(node, Writer("fake", "true"), TaskState.Complete);
        Assert.That((plugin.MountCalls, node.Engine.PluginVolumes.Problems.Count), Is.EqualTo(("Unmount Mount Unmount", 0)));
    }

    [Test]
    public async Task A_plugin_chooses_its_names([Values("nas/export", "db@store", "../up")] string name)
    {
        await using var node = await TestNode.StartAsync();
        using var plugin = new FakePlugin(node);
        await node.Engine.PluginVolumes.CreateAsync(name, "fake", s_none, s_none, "", default);
        var task = Writer("", "true");
        task.Spec.Container.Mounts[0].Source = name;
        await RunAsync(node, task, TaskState.Complete);
        Assert.That(plugin.MountCalls, Is.EqualTo("Mount Unmount"));
        Assert.That((await node.Engine.PluginVolumes.ListAsync(default)).Volumes.Select(volume => volume.Name), Does.Contain(name));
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

    internal static SwarmTask Writer(string driver, string line) => TestNode.Shell(line, task => task.Spec.Container.Mounts.Add(new Mount
    {
        Type = Mount.Types.MountType.Volume,
        Source = "data",
        Target = "/v",
        VolumeOptions = new() { DriverConfig = new() { Name = driver } },
    }));

    private static async Task<TaskStatus> RunAsync(TestNode node, SwarmTask task, TaskState state)
    {
        await node.AssignAsync(task);
        return await node.ReachesAsync(task, state);
    }
}
