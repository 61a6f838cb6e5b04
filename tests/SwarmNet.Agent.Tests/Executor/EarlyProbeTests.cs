using SwarmNet.Agent.Executor;
using SwarmNet.Engine.Containers;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>A task's health before its first success, with an interval of 30 s and one retry.</summary>
[CancelAfter(60_000)]
public sealed class EarlyProbeTests
{
    private ManualTime _time = null!;
    private int _exitCode;
    private int _probes;

    [SetUp]
    public void SetUp() => (_time, _exitCode, _probes) = (new(), 1, 0);

    [Test]
    public async Task Extra_probes_are_no_failures_and_end_with_the_first_success(CancellationToken cancellationToken)
    {
        using var monitor = Monitor(startPeriod: 0);
        await PassAsync(2, cancellationToken);
        Assert.That(_probes, Is.InRange(12, 30));
        Assert.That((monitor.Status, monitor.Failures, monitor.Probes.Count), Is.EqualTo(("starting", 0, 0)));

        (_exitCode, _probes) = (0, 0);
        await PassAsync(0.5, cancellationToken);
        Assert.That(monitor.Status, Is.EqualTo("healthy"));
        await PassAsync(25, cancellationToken);
        Assert.That(_probes, Is.EqualTo(1));
    }

    [Test]
    public async Task An_early_success_does_not_end_the_start_period(CancellationToken cancellationToken)
    {
        _exitCode = 0;
        using var monitor = Monitor(startPeriod: 18);
        await PassAsync(1, cancellationToken);
        _exitCode = 1;
        await PassAsync(16, cancellationToken);
        Assert.That((monitor.Status, monitor.Failures), Is.EqualTo(("healthy", 0)));
        await PassAsync(5, cancellationToken);
        Assert.That(monitor.Status, Is.EqualTo("unhealthy"));
    }

    [Test]
    public async Task Regular_probes_keep_their_time_and_a_late_first_success_counts(CancellationToken cancellationToken)
    {
        using var monitor = Monitor(startPeriod: 0);
        await PassAsync(29, cancellationToken);
        Assert.That(monitor.Status, Is.EqualTo("starting"));
        await PassAsync(2, cancellationToken);
        Assert.That(monitor.Status, Is.EqualTo("unhealthy"));
        _exitCode = 0;
        await PassAsync(4, cancellationToken);
        Assert.That((monitor.Status, monitor.Unhealthy.IsCompleted), Is.EqualTo(("healthy", false)));
    }

    [Test]
    public async Task A_slow_start_is_overdue_after_three_minutes_and_goes_on(CancellationToken cancellationToken)
    {
        var isOverdue = false;
        var waiting = SlowStart.WaitAsync(() => _exitCode != 0, () => isOverdue = true, _time, cancellationToken);
        await PassAsync(179, cancellationToken);
        Assert.That(isOverdue, Is.False);
        await PassAsync(2, cancellationToken);
        Assert.That((isOverdue, waiting.IsCompleted), Is.EqualTo((true, false)));
        _exitCode = 0;
        await _time.WhileAsync(waiting, TimeSpan.FromSeconds(1), cancellationToken);
    }

    private HealthMonitor Monitor(int startPeriod) => new(
        HealthSettings.Of(new() { Test = { "CMD", "check" }, StartPeriod = new() { Seconds = startPeriod }, Retries = 1 }, null)! with
        {
            ProbesEarly = true,
        },
        (_, _, _) =>
        {
            _probes++;
            return Task.FromResult((_exitCode, ""));
        },
        static _ => { },
        _time);

    /// <summary>Moves the clock only while the loop waits for it.</summary>
    private async Task PassAsync(double seconds, CancellationToken cancellationToken)
    {
        for (var tenths = 0; tenths <= seconds * 10; tenths++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(tenths > 0 ? 100 : 0));
            while (!_time.HasTimerWithin(TimeSpan.FromHours(1)))
            {
                cancellationToken.ThrowIfCancellationRequested();
                await Task.Yield();
            }
        }
    }
}
