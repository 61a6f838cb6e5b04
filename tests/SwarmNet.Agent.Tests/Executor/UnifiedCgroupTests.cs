using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Containers where control groups are of version 2 alone, as Debian 12 and Ubuntu have them: the guest is so, many a host is not.</summary>
[GuestFixture]
public sealed class UnifiedCgroupTests
{
    [Test]
    public async Task Limits_are_set_and_hold_with_either_runtime([Values("crun", "runc")] string runtime)
    {
        // In memory: overlayfs cannot write to the guest's root.
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        Assert.That(CgroupHierarchies.Detect().Mode, Is.EqualTo(CgroupMode.Unified));
        var path = Linux.Programs.Find(runtime);
        Assert.That(path, Is.Not.Null, $"{runtime} is missing");
        await using var node = await TestNode.StartAsync(options => options with { RuntimePath = path });
        var task = TestNode.Shell("sleep 1000", task =>
        {
            task.Spec.Resources = new ResourceRequirements { Limits = new Resources { MemoryBytes = 64 << 20, NanoCpus = 500_000_000 }, SwapBytes = 0 };
            task.Spec.Container.PidsLimit = 10;
        });
        var greedy = TestNode.Shell("tail /dev/zero", task => task.Spec.Resources = new ResourceRequirements { Limits = new Resources { MemoryBytes = 16 << 20 }, SwapBytes = 0 });
        await node.AssignAsync(task, greedy);

        var pid = (await node.ReachesAsync(task, TaskState.Running)).Container.Pid;
        var group = "/sys/fs/cgroup" + File.ReadAllText($"/proc/{pid}/cgroup").Trim()["0::".Length..];
        Assert.That(group, Does.Contain(node.Cgroup));
        var limits = new[] { "memory.max", "memory.swap.max", "cpu.max", "pids.max" }.Select(name => File.ReadAllText(Path.Combine(group, name)).Trim());
        Assert.That(limits, Is.EqualTo(new[] { $"{64 << 20}", "0", "50000 100000", "10" }));
        Assert.That((await node.ReachesAsync(greedy, TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (137): out of memory").Or.EqualTo("task: non-zero exit (1)"), "killed for its memory");
    }
}
