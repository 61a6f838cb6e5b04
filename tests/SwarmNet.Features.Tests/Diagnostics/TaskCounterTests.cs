using SwarmNet.Features.Metrics;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics;

internal sealed class TaskCounterTests : WhyFixture
{
    [Test]
    public async Task Failures_count_from_0_and_outlast_the_history()
    {
        Swarm.KeepHistory(0);
        using var counter = Start(TaskCounter.Failures, Swarm.Now);
        await CreateAsync(Specs.Replicated("web", 1));
        foreach (var state in (TaskState[])[TaskState.Failed, TaskState.Complete, TaskState.Rejected])
        {
            End("web", state: state);
            Pass(30);
        }

        Assert.That(Swarm.View.Tasks.All.Count(task => task.IsFinished()), Is.Zero);
        Assert.That((Total(counter), Total(counter), Total(counter)), Is.EqualTo((0L, 2L, 2L)));
    }

    [Test]
    public async Task A_kill_counts_once_whether_or_not_its_node_counts_kills()
    {
        await CreateAsync(Specs.Replicated("web", 1));
        using var counter = Start(TaskCounter.OomKills, Swarm.Now);
        Report(new() { State = TaskState.Running, OomKills = new() { Count = 2 } });
        Assert.That(Total(counter), Is.EqualTo(2));
        Report(new() { State = TaskState.Failed, OomKills = new() { Count = 3 }, Details = new() { OutOfMemory = true } });
        Assert.That(Total(counter), Is.EqualTo(3));

        Pass(30);
        End("web", details: new() { OutOfMemory = true });
        Assert.That(Total(counter), Is.EqualTo(4));

        void Report(TaskStatus status) => Swarm.Commit(t => t.Update(t.View.Tasks.All.Single().WithStatus(status, "manager", t.Now)));
    }

    [Test]
    public async Task A_manager_that_catches_up_does_not_count_old_failures()
    {
        await CreateAsync(Specs.Replicated("web", 1));
        using var counter = Start(TaskCounter.Failures, Swarm.Now.AddHours(1));
        End("web");
        Assert.That(Total(counter), Is.Zero);
    }

    private static long Total(TaskCounter counter) => counter.Read().Single().Total;

    private TaskCounter Start(Func<TaskStatus, long> figure, DateTimeOffset now)
    {
        var counter = new TaskCounter(() => Swarm.Store, figure, new StoppedClock(now));
        counter.Read();
        return counter;
    }

    private sealed class StoppedClock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}
