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
    public async Task A_container_that_was_only_prepared_goes_with_its_task()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("sleep 60", prepared => prepared.DesiredState = TaskState.Ready);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Ready);
        Assert.That(node.Engine.List(), Has.Count.EqualTo(1));

        await node.AssignAsync(new SwarmTask(task) { DesiredState = TaskState.Shutdown });
        await node.ReachesAsync(task, TaskState.Shutdown);
        Assert.That(node.Engine.List(), Is.Empty);
    }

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

    [Test]
    [CancelAfter(120_000)]
    public async Task A_paused_container_in_its_PID_namespace_does_not_keep_it_alive(CancellationToken cancellationToken)
    {
        await using var node = await TestNode.StartAsync();
        List<string> ids = [];
        try
        {
            var (owner, other) = (await RunAsync(""), await RunAsync(""));
            var middle = await RunAsync($"container:{owner}");
            var (sharer, unrelated) = (await RunAsync($"container:{middle}"), await RunAsync($"container:{other}"));
            await node.Engine.PauseAsync(sharer, true, cancellationToken);
            await node.Engine.PauseAsync(unrelated, true, cancellationToken);

            await node.Engine.RemoveAsync(middle, force: true, cancellationToken);
            Assert.That(StateOf(sharer), Is.EqualTo(ContainerState.Paused));

            await node.Engine.StopAsync(owner, TimeSpan.Zero, cancellationToken);
            await TestNode.UntilAsync(() => StateOf(sharer) == ContainerState.Exited);
            Assert.That((StateOf(owner), StateOf(unrelated)), Is.EqualTo((ContainerState.Exited, ContainerState.Paused)));
        }
        finally
        {
            foreach (var id in ids.Where(id => StateOf(id) is not null).Reverse())
            {
                await node.Engine.RemoveAsync(id, force: true, CancellationToken.None);
            }
        }

        ContainerState? StateOf(string id) => node.Engine.List().FirstOrDefault(container => container.Id == id)?.State;

        async Task<string> RunAsync(string pidMode)
        {
            var config = new ContainerConfig
            {
                Spec = new ContainerSpec { Image = "busybox", Args = { "sleep", "1000" } },
                Host = new HostOptions { NetworkMode = "none", PidMode = pidMode },
            };
            ids.Add((await node.Engine.CreateAsync(config, cancellationToken)).Id);
            await node.Engine.StartAsync(ids[^1], cancellationToken);
            return ids[^1];
        }
    }
}
