using System.Threading.RateLimiting;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// A concurrency limit for each key, kept while the key is in use. <see cref="PartitionedRateLimiter"/> does the same with a timer that
/// wakes an idle process ten times a second. Thread-safe.
/// </summary>
/// <param name="permits">How many may be inside under one key.</param>
/// <param name="waiting">How many more may wait for their turn.</param>
internal sealed class KeyedLimiter(int permits, int waiting = 0)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (ConcurrencyLimiter Limiter, int Users)> _keys = new(StringComparer.Ordinal);

    /// <summary>Runs <paramref name="work"/> in its turn. Returns false at once when the key is at its limit.</summary>
    public async Task<bool> TryRunAsync(string key, Func<Task> work, CancellationToken cancellationToken = default)
    {
        var limiter = Count(key, 1);
        try
        {
            using var lease = await limiter.AcquireAsync(1, cancellationToken);
            if (lease.IsAcquired)
            {
                await work();
            }

            return lease.IsAcquired;
        }
        finally
        {
            Count(key, -1);
        }
    }

    private ConcurrencyLimiter Count(string key, int change)
    {
        lock (_lock)
        {
            var (limiter, users) = _keys.Remove(key, out var known)
                ? known
                : (new(new() { PermitLimit = permits, QueueLimit = waiting }), 0);
            if (users + change > 0)
            {
                _keys.Add(key, (limiter, users + change));
            }
            else
            {
                limiter.Dispose();
            }

            return limiter;
        }
    }
}
