using System.Diagnostics;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>A kernel whose overlayfs writes references where it can. In a guest, since this changes the whole machine.</summary>
[GuestFixture]
[Category("Long")]
public sealed class OverlayDefaultsTests
{
    [Test]
    public async Task What_a_container_changes_is_whole_whatever_the_kernels_defaults()
    {
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        using (var load = Process.Start("modprobe", "overlay"))
        {
            await load.WaitForExitAsync();
        }

        foreach (var name in new[] { "redirect_dir", "metacopy", "index" })
        {
            File.WriteAllText("/sys/module/overlay/parameters/" + name, "Y");
        }

        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("busybox mv /data /moved && busybox chmod 600 /etc/group");
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);

        var container = node.Engine.OwnedBy(task.Id)!;
        var changes = await node.Engine.ListChangesAsync(container.Id, CancellationToken.None);
        Assert.That(changes, Does.Contain(new ContainerChange("/moved/seed", ContainerChangeKind.Added)));
        Assert.That(File.ReadAllText(Path.Combine(container.ChangesFolder, "etc/group")), Does.StartWith("root:"));
    }
}
