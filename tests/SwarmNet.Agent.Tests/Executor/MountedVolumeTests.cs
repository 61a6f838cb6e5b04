using System.Diagnostics;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Volumes that are file systems of this host: in memory, or on a block device.</summary>
[Category("Kernel")]
public sealed class MountedVolumeTests
{
    [Test]
    public async Task One_in_memory_is_shared_and_bounded_and_lasts_as_long_as_its_containers_run()
    {
        await using var node = await TestNode.StartAsync();
        var (first, bystander) = (Using("echo kept >/data/file; sleep 1000"), TestNode.Shell("sleep 1000"));
        await RunAsync(node, first, TaskState.Running);
        await RunAsync(node, bystander, TaskState.Running);
        var data = node.Engine.Volumes.Find("data")!.Path;
        await TestNode.UntilAsync(() => File.Exists(data + "/file") && File.ReadAllText(data + "/file") == "kept\n");
        Assert.That(await RunAsync(node, Using("head -c 2000000 /dev/zero >/data/big; wc -c </data/big")), Is.EqualTo($"{(1 << 20) - Environment.SystemPageSize}\n"));

        await node.RestartAsync();
        Assert.That(await RunAsync(node, Using("cat /data/file")), Is.EqualTo("kept\n"));
        Assert.That(data + "/file", Does.Exist, "the first one still runs");

        await node.Engine.StopAsync(node.Engine.OwnedBy(first.Id)!.Id, TimeSpan.Zero, default);
        var shim = File.ReadAllText(Path.Combine(node.Engine.OwnedBy(bystander.Id)!.LogFolder, "../io/shim")).Split(' ')[0];
        Assert.That(File.ReadAllText($"/proc/{shim}/mountinfo") + File.ReadAllText("/proc/self/mountinfo"), Does.Not.Contain(data), "nobody keeps its memory");
        Assert.That(await RunAsync(node, Using("ls /data")), Is.Empty);
    }

    [Test]
    public async Task One_on_a_block_device_keeps_its_files_there()
    {
        using var folder = new TemporaryFolder();
        var device = Shell($"mkfs.ext4 -q {folder["disk"]} 8M >/dev/null && losetup --find --show {folder["disk"]}");
        try
        {
            await using var node = await TestNode.StartAsync();
            await RunAsync(node, Using("echo kept >/data/file", "ext4", device, ""));
            await node.Worker.RemoveAllAsync(default);
            node.Engine.Volumes.TryRemove("data", () => false);
            Assert.That(await RunAsync(node, Using("cat /data/file; grep -c '/data ext4 .*noatime' /proc/mounts", "ext4", device, "noatime")), Is.EqualTo("kept\n1\n"));
            Assert.That(MountTable.List().Select(mount => mount.MountPoint), Has.None.EqualTo(node.Engine.Volumes.Find("data")!.Path));
        }
        finally
        {
            Shell($"losetup --detach {device}");
        }
    }

    [TestCase("tmpfs", "tmpfs", "size=much", "size=much")]
    [TestCase("ext4", "/dev/nothing", "", "/dev/nothing")]
    public async Task What_cannot_be_mounted_is_said_on_the_task(string type, string device, string options, string named)
    {
        await using var node = await TestNode.StartAsync();
        var task = Using("", type, device, options);
        await node.AssignAsync(task);
        Assert.That((await node.ReachesAsync(task, TaskState.Failed)).Err, Does.Contain("error while mounting volume 'data'").And.Contain(named));
    }

    [Test]
    public async Task A_start_mounts_nothing_when_a_removal_waits_for_it()
    {
        await using var node = await TestNode.StartAsync();
        var id = (await node.Engine.CreateAsync(new ContainerConfig { Spec = Using("sleep 1000").Spec.Container }, default)).Id;
        Task start, removal;
        using (await node.Engine.OpenFilesAsync(id, FileAccess.Write, default))
        {
            // Both wait for the files, in this order.
            (start, removal) = (node.Engine.StartAsync(id, default), node.Engine.RemoveAsync(id, force: true, default));
        }

        await removal;
        Assert.That(async () => await start, Throws.TypeOf<ContainerException>().With.Message.Contains("it was stopped before it ran"));
    }

    internal static string Shell(string line)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", line]) { RedirectStandardOutput = true })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, line);
        return output.Trim();
    }

    private static async Task<string> RunAsync(TestNode node, SwarmTask task, TaskState until = TaskState.Complete)
    {
        await node.AssignAsync(task);
        await node.ReachesAsync(task, until);
        return await node.LogAsync(task);
    }

    private static SwarmTask Using(string line, string type = "tmpfs", string device = "tmpfs", string options = "size=1m") => TestNode.Shell(line, task => task.Spec.Container.Mounts.Add(new Mount
    {
        Type = Mount.Types.MountType.Volume,
        Source = "data",
        Target = "/data",
        VolumeOptions = new Mount.Types.VolumeOptions { DriverConfig = new Driver { Options = { ["type"] = type, ["device"] = device, ["o"] = options } } },
    }));
}
