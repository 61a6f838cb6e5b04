using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>Runs the attempts that <see cref="StandbyPlan"/> finds due, for <see cref="VolumeMover"/>, and stores how they end.</summary>
/// <param name="store">The leader's store.</param>
/// <param name="copy">Makes the copies, and adds its figures to the plan's attempt. Failures are <see cref="ApiException"/>s.</param>
/// <param name="time">The clock.</param>
internal sealed class StandbyAttempts(ClusterStore store, Func<StandbyPlan, CancellationToken, Task> copy, TimeProvider time)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_timeout = TimeSpan.FromHours(1);

    private readonly List<(StandbyPlan Plan, Task Done)> _running = [];

    public Task Running => Task.WhenAll(_running.Select(one => one.Done));

    public void StartDue(CancellationToken cancellationToken)
    {
        // The view is read afterwards, so that it has the outcomes of those that have ended.
        _running.RemoveAll(one => one.Done.IsCompleted);
        foreach (var plan in StandbyPlan.Due(store.View, time.GetUtcNow()))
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
