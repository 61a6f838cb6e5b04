using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>Runs the attempts that <see cref="StandbyPlan"/> finds due, for <see cref="VolumeMover"/>, and stores how they end.</summary>
/// <param name="store">The leader's store.</param>
/// <param name="copy">Makes the copies, and adds its figures to the plan's attempt. Failures are <see cref="ApiException"/>s.</param>
/// <param name="time">The clock.</param>
internal sealed class StandbyAttempts(ClusterStore store, Func<StandbyPlan, CancellationToken, Task> copy, TimeProvider time)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_timeout = TimeSpan.FromHours(1);

    // Timers follow a coarse clock, and may fire this much too early.
    private static readonly TimeSpan s_slack = TimeSpan.FromMilliseconds(10);

    private readonly List<(StandbyPlan Plan, Task Done)> _running = [];

    // What the last planning saw, and when the next one is due.
    private (ulong Index, DateTimeOffset At, DateTimeOffset Until) _planned;

    public Task Running => Task.WhenAll(_running.Select(one => one.Done));

    /// <summary>Returns the pause before the next call.</summary>
    public TimeSpan StartDue(CancellationToken cancellationToken)
    {
        // The view is read afterwards, so that it has the outcomes of those that have ended.
        var hasEnded = _running.RemoveAll(one => one.Done.IsCompleted) > 0;
        var view = store.View;
        var now = time.GetUtcNow();

        // Planning asks the scheduler's filters about every group, so it is repeated only if its result can differ.
        var isPlanned = view.Index == _planned.Index && now >= _planned.At && now < _planned.Until;
        if (hasEnded || !isPlanned)
        {
            Start(StandbyPlan.Due(view, now, out var next), cancellationToken);

            // Many groups may be due one shortly after the other, and must not get a planning each.
            var earliest = now + (s_period / 2);
            _planned = (view.Index, now, next > earliest ? next : earliest);
        }

        var untilDue = _planned.Until - now + s_slack;
        var untilPoll = Polling.Delay(s_period, time);
        return untilDue < untilPoll ? untilDue : untilPoll;
    }

    private void Start(List<StandbyPlan> plans, CancellationToken cancellationToken)
    {
        foreach (var plan in plans)
        {
            if (_running.Count < AtOnce && !_running.Exists(one => one.Plan.Copies.Exists(own =>
                plan.Copies.Exists(other => (own.NodeId, own.Name) == (other.NodeId, other.Name)))))
            {
                _running.Add((plan, RunAsync(plan, cancellationToken)));
            }
        }
    }

    private async Task RunAsync(StandbyPlan plan, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var copying = plan.Attempt.Failure.Length == 0 ? copy(plan, ending.Token) : Task.CompletedTask;
        try
        {
            var start = time.GetTimestamp();
            while (await Task.WhenAny(copying, Task.Delay(s_look, time, ending.Token)) != copying)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (!plan.IsValid(store.View))
                {
                    // A node is lost or the volumes have moved. The next attempt is due, and is planned for that.
                    return;
                }

                if (time.GetElapsedTime(start) > s_timeout)
                {
                    throw new ApiException(504, $"it did not end within {Wording.Span(s_timeout)}");
                }
            }

            await copying;
        }
        catch (ApiException failure)
        {
            plan.Attempt.Failure = Wording.Plain(failure.Message);
            plan.Attempt.Fault = failure is CopyException reported ? (uint)reported.Fault : 0;
        }
        finally
        {
            await ending.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await store.UpdateAsync(plan.Record, cancellationToken);
    }
}
