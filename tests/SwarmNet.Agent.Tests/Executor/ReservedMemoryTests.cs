using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>In the guest, where a process may lower its OOM score.</summary>
[GuestFixture]
[Category("Long")]
public sealed class ReservedMemoryTests
{
    private const string OwnScore = "/proc/self/oom_score_adj";

    [TestCase(8, 0, -125)]
    [TestCase(1, 0, -499)]
    [TestCase(8, 100, 100)]
    public async Task A_reservation_lowers_the_score_unless_the_task_has_its_own(int partOfMemory, int own, int score)
    {
        // overlayfs cannot write to the guest's root.
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        var before = await File.ReadAllTextAsync(OwnScore);
        var hostBytes = 1024 * long.Parse(File.ReadLines("/proc/meminfo").First().Split(' ')[^2]);
        await File.WriteAllTextAsync(OwnScore, "-500");
        try
        {
            await using var node = await TestNode.StartAsync();
            var task = TestNode.Shell($"cat {OwnScore}", t =>
            {
                t.Spec.Container.OomScoreAdj = own;
                t.Spec.Resources = new() { Reservations = new() { MemoryBytes = hostBytes / partOfMemory } };
            });
            await node.AssignAsync(task);
            await node.ReachesAsync(task, TaskState.Complete);
            Assert.That(await node.LogAsync(task), Is.EqualTo($"{score}\n"));
        }
        finally
        {
            await File.WriteAllTextAsync(OwnScore, before);
        }
    }
}
