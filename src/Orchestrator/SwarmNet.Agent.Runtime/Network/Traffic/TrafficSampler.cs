using Reading = (System.Collections.Generic.IReadOnlyList<SwarmNet.Agent.Network.Traffic.TrafficEdge> Edges, System.TimeSpan Cost);

namespace SwarmNet.Agent.Network.Traffic;

/// <summary>
/// Counts when somebody asks, and gives that answer to everybody until its processor time is earned again: what a count costs is up to the tasks and their clients, so a
/// busy node's map is older instead of dearer. Thread-safe.
/// </summary>
internal sealed class TrafficSampler(Func<Task<Reading>> count, int processors, TimeProvider time)
{
    /// <summary>Of the machine's processor time, in the long run.</summary>
    public const double Share = 0.002;

    private static readonly TimeSpan _minRest = TimeSpan.FromSeconds(2);

    // Of the time in which nobody asked, so much counts as earned.
    private static readonly TimeSpan _maxSaved = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly long _start = time.GetTimestamp();
    private Task<(IReadOnlyList<TrafficEdge> Edges, TimeSpan At)>? _last;

    // Written by the one count that runs, read when it has ended.
    private TimeSpan _earnedAt = -_maxSaved;
    private TimeSpan _restedAt;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Counts on a thread of its own, whose processor time is the cost.</summary>
    public static Task<Reading> MeasureAsync(FlowCensus census) =>
        OwnThread.RunAsync<Reading>(() => (census.Count(), ThreadTime()));

    /// <summary>Cancelling ends the waiting only: the next caller gets that count.</summary>
    public async Task<NodeTraffic> ReadAsync(CancellationToken cancellationToken)
    {
        var (edges, at) = await Current().WaitAsync(cancellationToken).ConfigureAwait(false);
        return new NodeTraffic(Now - at, edges);
    }

    private static unsafe TimeSpan ThreadTime()
    {
        Tmds.Linux.timespec spent;
        _ = Linux.LibCExtras.clock_gettime(Linux.LibCExtras.CLOCK_THREAD_CPUTIME_ID, &spent);
        return TimeSpan.FromSeconds((long)spent.tv_sec + ((long)spent.tv_nsec / 1e9));
    }

    private Task<(IReadOnlyList<TrafficEdge> Edges, TimeSpan At)> Current()
    {
        lock (_lock)
        {
            return _last is null || (_last.IsCompleted && Now >= _earnedAt && Now >= _restedAt) ? _last = CountAsync() : _last;
        }
    }

    private async Task<(IReadOnlyList<TrafficEdge> Edges, TimeSpan At)> CountAsync()
    {
        _restedAt = Now + _minRest;
        var (edges, cost) = await count().ConfigureAwait(false);
        _earnedAt = (_earnedAt > Now - _maxSaved ? _earnedAt : Now - _maxSaved) + (cost / (Share * processors));
        return (edges, Now);
    }
}
