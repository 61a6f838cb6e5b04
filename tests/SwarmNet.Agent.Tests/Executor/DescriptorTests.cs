using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
[NonParallelizable]
public sealed class DescriptorTests
{
    [Test]
    public async Task A_task_that_has_ended_holds_no_pidfd()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 1000");
        await node.AssignAsync(task);
        var container = (await node.ReachesAsync(task, TaskState.Running)).Container;
        var held = Directory.GetFiles("/proc/self/fdinfo").Where(file => PidIn(file) == $"{container.Pid}").ToList();
        Assert.That(held, Is.Not.Empty);

        node.Engine.Kill(container.ContainerId, 9);
        await node.ReachesAsync(task, TaskState.Failed);
        await TestNode.UntilAsync(() => held.TrueForAll(file => PidIn(file) is null));
    }

    /// <summary>Null unless the descriptor is an open pidfd.</summary>
    private static string? PidIn(string fdinfo)
    {
        try
        {
            return File.ReadLines(fdinfo).FirstOrDefault(line => line.StartsWith("Pid:", StringComparison.Ordinal))?[4..].Trim();
        }
        catch (IOException)
        {
            return null;
        }
    }
}
