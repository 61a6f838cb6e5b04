using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

[CancelAfter(10_000)]
public sealed class StatusQueueTests
{
    [Test]
    public async Task The_newest_status_of_each_task_in_order_of_arrival(CancellationToken cancellationToken)
    {
        var queue = new StatusQueue();
        queue.Add("t1", At(TaskState.Accepted));
        queue.Add("t2", At(TaskState.Accepted));
        queue.Add("t1", At(TaskState.Running));
        queue.AddOlder("t2", At(TaskState.Assigned));
        queue.AddOlder("t3", At(TaskState.Failed));
        var batch = await queue.TakeAsync(cancellationToken);
        Assert.That(
            batch.Select(entry => (entry.Key, entry.Value.State)),
            Is.EqualTo(new[] { ("t1", TaskState.Running), ("t2", TaskState.Accepted), ("t3", TaskState.Failed) }));
        var next = queue.TakeAsync(cancellationToken);
        Assert.That(next.IsCompleted, Is.False);
        queue.Add("t4", At(TaskState.Running));
        Assert.That((await next).Single().Key, Is.EqualTo("t4"));
    }

    [Test]
    public async Task Batches_are_bounded_by_count_and_size(CancellationToken cancellationToken)
    {
        var queue = new StatusQueue();
        for (var i = 0; i < 150; i++)
        {
            queue.Add($"small{i}", At(TaskState.Running));
        }

        Assert.That(await queue.TakeAsync(cancellationToken), Has.Count.EqualTo(100));
        Assert.That(await queue.TakeAsync(cancellationToken), Has.Count.EqualTo(50));
        var ports = Enumerable.Range(1, 9000).Select(port => new PortConfig { TargetPort = (uint)port, PublishedPort = 65535, PublishMode = PublishMode.Host }).ToList();
        for (var i = 0; i < 12; i++)
        {
            queue.Add($"large{i}", new TaskStatus { State = TaskState.Running, PortStatus = new PortStatus { Ports = { ports } } });
        }

        var batch = await queue.TakeAsync(cancellationToken);
        Assert.That(batch.Sum(entry => entry.Value.CalculateSize()), Is.InRange(1 << 20, 2 << 20), "a stock manager takes 4 MiB");
        Assert.That(batch[0].Value.PortStatus.Ports, Has.Count.EqualTo(9000));
    }

    [Test]
    public async Task What_an_image_makes_too_long_is_cut(CancellationToken cancellationToken)
    {
        var queue = new StatusQueue();
        queue.Add("t1", new TaskStatus { State = TaskState.Rejected, Err = "no user " + new string('x', 4 << 20), Message = string.Concat(Enumerable.Repeat("😀", 1 << 20)) });
        queue.Add("t2", new TaskStatus { State = TaskState.Running, PortStatus = new PortStatus { Ports = { new PortConfig { Name = new string('x', 4 << 20) } } } });
        var batch = await queue.TakeAsync(cancellationToken);
        Assert.That(batch, Has.Count.EqualTo(2));
        Assert.That(batch[0].Value.Err, Has.Length.EqualTo(4096).And.StartsWith("no user xxx").And.EndsWith("x…"));
        Assert.That(batch[0].Value.Message, Has.Length.EqualTo(4095).And.EndsWith("😀…"), "no half of a character");
        Assert.That((batch[1].Value.State, batch[1].Value.PortStatus), Is.EqualTo((TaskState.Running, (PortStatus?)null)));
    }

    [Test]
    public async Task An_early_state_waits_briefly_for_a_later_one(CancellationToken cancellationToken)
    {
        var (queue, time) = (new StatusQueue(), new ManualTime());
        queue.Add("t1", At(TaskState.Preparing));
        var gathered = queue.GatherAsync(time, cancellationToken);
        Assert.That(gathered.IsCompleted, Is.False);
        time.Advance(TimeSpan.FromMilliseconds(100));
        await gathered;

        gathered = queue.GatherAsync(time, cancellationToken);
        queue.Add("t2", At(TaskState.Starting));
        await gathered;
        Assert.That(await queue.TakeAsync(cancellationToken), Has.Count.EqualTo(2));

        queue.Add("t1", At(TaskState.Ready));
        gathered = queue.GatherAsync(time, cancellationToken);
        time.Advance(TimeSpan.FromMilliseconds(5));
        await gathered;

        queue.Add("t2", At(TaskState.Failed));
        Assert.That(queue.GatherAsync(time, cancellationToken).IsCompleted);
    }

    private static TaskStatus At(TaskState state) => new() { State = state };
}
