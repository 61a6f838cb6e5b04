using SwarmNet.Agent.Tests.Executor;
using SwarmNet.Features.Draining;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Tests.Draining;

[Category("Kernel")]
public sealed class PreStopTests
{
    [Test]
    public async Task A_hook_runs_once_in_the_container_before_its_signal_and_its_failure_is_told()
    {
        await using var node = await TestNode.StartAsync(beforeSignal: TaskDrain.BeforeSignalAsync);
        const string Hook = "echo $(id -u) $PWD $WORD >>/tmp/hook; until test -e /tmp/go; do sleep 0.02; done; echo no luck >&2; exit 4";
        var task = TestNode.Shell(
            "trap 'cat /tmp/hook; exit' TERM; until test -e /tmp/hook; do sleep 0.02; done; echo begun; while :; do sleep 0.02; done",
            task =>
            {
                task.Spec.Container.StopGracePeriod.Seconds = 120;
                task.Spec.Container.Labels[DrainLabels.PreStop] = $$$"""[{"command":["sh","-c","{{{Hook}}}"],"user":"web","working_dir":"/data","environment":{"WORD":"bye"}}]""";
            });
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        node.Worker.StopAll();
        await TestNode.UntilAsync(() => node.LogAsync(task).GetAwaiter().GetResult() == "begun\n");

        // This cancels the step, which is taken again.
        await node.AssignAsync(new SwarmTask(task) { DesiredState = TaskState.Remove });
        await node.Engine.RunAsync(node.Engine.OwnedBy(task.Id)!.Id, new("touch", "/tmp/go"), CancellationToken.None);
        Assert.That((await node.ReachesAsync(task, TaskState.Shutdown)).Err, Is.EqualTo("pre_stop: non-zero exit (4): no luck"));
        Assert.That(await node.LogAsync(task), Is.EqualTo("begun\n33 /data bye\n"));
    }
}
