using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>The moment in which a container's process has ended, and the engine has not heard of it.</summary>
[Category("Kernel")]
public sealed class EndingContainerTests
{
    [Test]
    [CancelAfter(120_000)]
    public async Task It_is_committed_and_updated_as_a_stopped_one_and_not_paused(CancellationToken cancellationToken)
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("exec sleep 1000");
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        var container = node.Engine.OwnedBy(task.Id)!;
        using var process = PidFd.Open(container.Pid);
        using var shim = PidFd.Open(int.Parse(File.ReadAllText(Path.Combine(container.ChangesFolder, "..", "io", "shim")).Split(' ')[0]));
        shim.SendSignal(SIGSTOP);
        try
        {
            Assert.That(process.HasExited, Is.False);
            process.SendSignal(SIGKILL);
            await TestNode.UntilAsync(() => process.HasExited);

            Assert.That((await node.Engine.CommitAsync(container.Id, new CommitRequest { Repository = "kept" }, cancellationToken)).RepoTags, Is.EqualTo(new[] { "kept:latest" }));
            await node.Engine.UpdateAsync(container.Id, null, host => host, cancellationToken);
            await Assert.ThatAsync(
                () => node.Engine.PauseAsync(container.Id, true, cancellationToken), Throws.TypeOf<ContainerException>().With.Property("Error").EqualTo(ContainerError.Conflict));
        }
        finally
        {
            shim.SendSignal(SIGCONT);
        }
    }
}
