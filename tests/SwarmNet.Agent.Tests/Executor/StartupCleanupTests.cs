using System.Globalization;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>
/// A leftover container that does not end keeps no node from starting. Here its shim is suspended, so its end is never reported.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.Children)]
public sealed class StartupCleanupTests
{
    [Test]
    public async Task The_node_starts_although_a_leftover_container_does_not_end([Values("container.json", "tasks.log")] string lost)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("while true; do sleep 1; done");
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
        var folder = Path.Combine(node.State, "containers", id);
        var shim = int.Parse((await File.ReadAllTextAsync(Path.Combine(folder, "io", "shim"))).Split(' ')[0], CultureInfo.InvariantCulture);
        Assert.That(Tmds.Linux.LibC.kill(shim, Tmds.Linux.LibC.SIGSTOP), Is.Zero);
        var restart = node.RestartAsync(
            () => File.WriteAllTextAsync(Directory.GetFiles(node.State, lost, SearchOption.AllDirectories).Single(), ""));
        try
        {
            await TestNode.UntilAsync(() => restart.IsCompleted, () => "the node does not start");
            Assert.That(folder, Does.Exist);
        }
        finally
        {
            _ = Tmds.Linux.LibC.kill(shim, Tmds.Linux.LibC.SIGCONT);
            await restart;
        }

        await TestNode.UntilAsync(() => !Directory.Exists($"/proc/{shim}") && node.Engine.Find(id) is null);
        await TestNode.UntilAsync(() => Directory.Exists(folder) == (lost == "container.json"));
    }
}
