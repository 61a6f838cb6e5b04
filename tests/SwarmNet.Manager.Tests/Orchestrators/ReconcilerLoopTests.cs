using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests.Store;

namespace SwarmNet.Manager.Tests.Orchestrators;

[CancelAfter(30_000)]
public sealed class ReconcilerLoopTests
{
    [Test]
    public async Task A_delay_that_is_longer_than_a_timer_can_wait_is_no_fault(CancellationToken cancellationToken)
    {
        var (time, reconciler) = (new Dispatcher.ManualTime(), new Delayed());
        await using var fixture = new StoreFixture(time);
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new ReconcilerLoop(fixture.Store, reconciler, time).RunAsync(term.Token);
        while (reconciler.Due is not null)
        {
            time.Advance(TimeSpan.FromDays(10));
            await Task.Delay(1, cancellationToken);
        }

        await term.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => running);
        Assert.That(reconciler.Resets, Is.EqualTo(1));
    }

    [TestCase(-3000, 1)]
    [TestCase(-30, 1)]
    [TestCase(3000, 3000)]
    public async Task A_clock_that_is_set_holds_no_work_back(int stepSeconds, int periodSeconds, CancellationToken cancellationToken)
    {
        var (time, reconciler) = (new Dispatcher.ManualTime(), new Periodic(TimeSpan.FromSeconds(periodSeconds)));
        await using var fixture = new StoreFixture(time);
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new ReconcilerLoop(fixture.Store, reconciler, time).RunAsync(term.Token);
        Assert.That(reconciler.Plans, Is.EqualTo(1));

        time.Step(TimeSpan.FromSeconds(stepSeconds));
        time.Advance(TimeSpan.FromSeconds(Math.Min(periodSeconds, 60)));
        while (reconciler.Plans < 2)
        {
            await Task.Delay(1, cancellationToken);
        }

        await term.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => running);
        Assert.That(reconciler.Resets, Is.EqualTo(2));
    }

    private sealed class Periodic(TimeSpan period) : IReconciler
    {
        public int Resets { get; private set; }

        public int Plans { get; private set; }

        public DateTimeOffset? Due { get; private set; }

        public bool Wants(in StoreEvent change) => false;

        public void Reset(StoreView view, DateTimeOffset now) => (Resets, Due) = (Resets + 1, now);

        public void Observe(in StoreEvent change, DateTimeOffset now)
        {
        }

        public WriteBatch? Plan(StoreView view, DateTimeOffset now)
        {
            (Plans, Due) = (Plans + 1, now + period);
            return null;
        }
    }

    private sealed class Delayed : IReconciler
    {
        public int Resets { get; private set; }

        public DateTimeOffset? Due { get; private set; } = DateTimeOffset.MaxValue;

        public bool Wants(in StoreEvent change) => false;

        public void Reset(StoreView view, DateTimeOffset now) => Due = ++Resets == 1 ? now.AddDays(100) : null;

        public void Observe(in StoreEvent change, DateTimeOffset now)
        {
        }

        public WriteBatch? Plan(StoreView view, DateTimeOffset now)
        {
            Due = null;
            return null;
        }
    }
}
