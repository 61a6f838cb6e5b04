using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Freezes and leases, which a container's shim ends without the daemon.</summary>
[Category("Kernel")]
public sealed class ShimDeadlineTests
{
    [Test]
    public async Task A_freeze_ends_at_its_deadline_and_with_the_daemon([Values] bool dies)
    {
        await using var node = await TestNode.StartAsync();
        var container = await StartAsync(node, Writer());
        using var shim = ShimClient.Connect(container.IoFolder);
        await shim.SetAsync(ShimControl.FreezeUntil, Environment.TickCount64 + (dies ? 3_600_000 : 5000), default);
        await TestNode.UntilAsync(() => Cgroups.HasFrozen(container.File.Cgroup));
        (dies ? shim : null)?.Dispose();
        await TestNode.UntilAsync(() => !Cgroups.HasFrozen(container.File.Cgroup));
    }

    [Test]
    public async Task Nothing_is_written_during_a_freeze_and_an_exec_waits_for_its_end()
    {
        await using var node = await TestNode.StartAsync();
        var container = await StartAsync(node, Writer());
        var log = Path.Combine(node.Engine.Volumes.Find("data")!.Path, "log");
        Task<(int ExitCode, string Output)>? exec = null;
        await ContainerFreeze.RunAsync([container], TimeSpan.FromMinutes(1), token =>
        {
            var before = File.ReadAllText(log);
            exec = node.Engine.RunAsync(container.Id, new ExecRequest(["echo", "ran"]), default);
            Assert.That((exec.Wait(300, token), File.ReadAllText(log)), Is.EqualTo((false, before)));
        }, default);
        Assert.That((await exec!).ExitCode, Is.Zero);

        await Assert.ThrowsAsync<TimeoutException>(
            () => ContainerFreeze.RunAsync([container], TimeSpan.FromMilliseconds(50), token => token.WaitHandle.WaitOne(), default));
        Assert.That(Cgroups.HasFrozen(container.File.Cgroup), Is.False);

        await node.Engine.PauseAsync(container.Id, true, default);
        await ContainerFreeze.RunAsync([container], TimeSpan.FromMinutes(1), _ => { }, default);
        Assert.That(Cgroups.HasFrozen(container.File.Cgroup), "a pause stays");
        await node.Engine.PauseAsync(container.Id, false, default);
    }

    [Test]
    public async Task A_container_that_ends_meanwhile_does_not_fail_the_freeze()
    {
        await using var node = await TestNode.StartAsync();
        for (var round = 0; round < 3; round++)
        {
            var job = Writer("until [ -e /data/end ]; do echo >>/data/log; usleep 10000; done; rm /data/end");
            var container = await StartAsync(node, job);
            await File.WriteAllTextAsync(Path.Combine(node.Engine.Volumes.Find("data")!.Path, "end"), "");
            while (container.IsRunning)
            {
                await ContainerFreeze.RunAsync([container], TimeSpan.FromMinutes(1), _ => { }, default);
            }

            await node.ReachesAsync(job, TaskState.Complete);
        }
    }

    [Test]
    public async Task A_container_is_killed_when_its_lease_ends_and_none_starts_until_it_is_renewed()
    {
        await using var node = await TestNode.StartAsync();
        var (first, second, hour) = (Writer(), Writer(), Environment.TickCount64 + 3_600_000);
        await StartAsync(node, first);
        Assert.That(await node.Engine.Volumes.Leases.SetAsync(Lease(hour)), Is.Empty);

        // A daemon that has restarted knows only the name.
        await node.RestartAsync();
        Assert.That(await node.Engine.Volumes.Leases.SetAsync(Lease(ShimDeadlines.Unrenewed)), Is.Empty);
        Assert.That((await node.Engine.RunAsync(node.Engine.OwnedBy(first.Id)!.Id, new ExecRequest(["true"]), default)).ExitCode, Is.Zero);

        await node.Engine.Volumes.Leases.SetAsync(Lease(Environment.TickCount64 + 200));
        await TestNode.UntilAsync(() => node.Engine.OwnedBy(first.Id) is { State: ContainerState.Exited });
        Assert.That(node.Engine.OwnedBy(first.Id)!.Error, Is.EqualTo(ShimDeadlines.Fenced));

        await node.AssignAsync(second);
        await node.ReachesAsync(second, TaskState.Starting);
        var refusal =
            await Assert.ThrowsAsync<ContainerException>(() => node.Engine.StartAsync(node.Engine.OwnedBy(second.Id)!.Id, default));
        Assert.That(refusal!.Message, Does.Contain("volume data has swarmnet.volume-failover"));
        await node.Engine.Volumes.Leases.SetAsync(Lease(hour));
        await node.ReachesAsync(second, TaskState.Running);

        static Dictionary<string, long> Lease(long end) => new() { ["data"] = end };
    }

    private static SwarmTask Writer(string script = "while :; do echo >>/data/log; usleep 10000; done") => TestNode.Shell(
        script,
        task => task.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" }));

    private static async Task<Container> StartAsync(TestNode node, SwarmTask task)
    {
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        await TestNode.UntilAsync(() => File.Exists(Path.Combine(node.Engine.Volumes.Find("data")!.Path, "log")));
        return node.Engine.Volumes.Users.ContainersOf(["data"]).Single(container => container.IsRunning);
    }
}
