using Google.Protobuf.WellKnownTypes;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[CancelAfter(60_000)]
public sealed class HealthMonitorTests
{
    [Test]
    public void The_service_says_how_its_health_is_checked()
    {
        static Duration Seconds(int seconds) => new() { Seconds = seconds };
        var settings = HealthSettings.Of(
            new HealthConfig
            {
                Test = { "CMD", "a", "b" },
                Interval = Seconds(1),
                Timeout = Seconds(2),
                StartPeriod = Seconds(3),
                StartInterval = Seconds(4),
                Retries = 5,
            },
            null)!;

        Assert.That(settings.Command, Is.EqualTo(new[] { "a", "b" }));
        Assert.That(
            (settings.Interval, settings.Timeout, settings.StartPeriod, settings.StartInterval, settings.Retries),
            Is.EqualTo((TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(4), 5)));
        var endless = new ImageHealthcheck { Test = ["CMD", "a"], Interval = long.MaxValue };
        Assert.That(HealthSettings.Of(null, endless)!.Interval.Days, Is.EqualTo(49));
        Assert.That(HealthSettings.Of(new HealthConfig { Test = { "NONE" } }, new ImageHealthcheck { Test = ["CMD", "a"] }), Is.Null);
    }

    [TestCase(1, ExpectedResult = 1)]
    [TestCase(20, ExpectedResult = 2)]
    public async Task<int> A_check_during_which_the_daemon_stood_still_is_repeated_once(int seconds, CancellationToken cancellationToken)
    {
        var (time, checks) = (new ManualTime(), 0);
        var second = TimeSpan.FromSeconds(1);

        // Without an interval, only the checks move the clock.
        using var monitor = new HealthMonitor(
            new HealthSettings(["true"], TimeSpan.Zero, second, TimeSpan.Zero, second, Retries: 1),
            (_, started, token) =>
            {
                checks++;
                started();
                time.Advance(seconds * second);
                return Task.FromCanceled<(int, string)>(token);
            },
            static _ => { },
            time);
        await monitor.Unhealthy.WaitAsync(cancellationToken);
        return checks;
    }

    [Test]
    public async Task The_time_to_start_a_check_does_not_count_towards_its_timeout(CancellationToken cancellationToken)
    {
        var (time, second) = (new ManualTime(), TimeSpan.FromSeconds(1));
        var wasCancelled = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var monitor = new HealthMonitor(
            new HealthSettings(["true"], TimeSpan.FromHours(1), second, TimeSpan.Zero, second, Retries: 1),
            async (_, started, token) =>
            {
                time.Advance(2 * second);
                var whileStarting = token.IsCancellationRequested;
                started();
                await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                wasCancelled.TrySetResult(whileStarting);
                return (-1, "");
            },
            static _ => { },
            time);
        while (!wasCancelled.Task.IsCompleted)
        {
            time.Advance(TimeSpan.FromHours(1));
            await Task.Delay(1, cancellationToken);
        }

        Assert.That(await wasCancelled.Task, Is.False, "it is cancelled, but only after its start");
    }

    [Test]
    public async Task However_short_the_interval_no_check_runs_half_of_the_time(CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        var checks = 0;
        var settings = HealthSettings.Of(null, new ImageHealthcheck { Test = ["CMD", "true"], Interval = 1 })!;
        using var monitor = new HealthMonitor(
            settings,
            (_, _, _) =>
            {
                // Starting a process takes its time.
                time.Advance(TimeSpan.FromMilliseconds(200));
                Interlocked.Increment(ref checks);
                return Task.FromResult((0, ""));
            },
            static _ => { },
            time);
        await monitor.Healthy.WaitAsync(cancellationToken);
        for (var expected = 2; expected < 10; expected++)
        {
            time.Advance(TimeSpan.FromMilliseconds(190));
            await Task.Delay(5, cancellationToken);
            Assert.That(Volatile.Read(ref checks), Is.EqualTo(expected - 1));
            await Eventually.UntilAsync(
                () =>
                {
                    time.Advance(TimeSpan.FromMilliseconds(1));
                    return Volatile.Read(ref checks) == expected;
                },
                cancellationToken);
        }
    }
}
