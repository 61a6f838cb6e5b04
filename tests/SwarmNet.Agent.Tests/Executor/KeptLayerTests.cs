using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public sealed class KeptLayerTests
{
    [Test]
    public async Task A_layer_passes_from_task_to_task_also_across_a_removal_and_a_restart_of_the_daemon()
    {
        await using var node = await TestNode.StartAsync();
        var first = await RunAsync(node, "busybox rm /data/seed; echo 1 >/runs", null, "");
        var layer = new KeptLayer { FirstTaskId = first.Id, NodeId = first.NodeId };
        await RunAsync(node, "ls /data; cat /runs; echo 2 >>/runs", layer, "1\n");

        // The managers forget the task whose container has the layer.
        await node.AssignOnlyAsync(first);
        await TestNode.UntilAsync(() => node.Engine.List().Count == 1);
        await node.RestartAsync();
        await RunAsync(node, "ls /data; cat /runs", layer, "1\n2\n");
        await RunAsync(node, "ls /data", new KeptLayer(layer) { NodeId = "other" }, "seed\n");
    }

    private static async Task<SwarmTask> RunAsync(TestNode node, string line, KeptLayer? layer, string output)
    {
        var task = TestNode.Shell(line, made => made.KeptLayer = layer);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        Assert.That(await node.LogAsync(task), Is.EqualTo(output));
        return task;
    }
}
