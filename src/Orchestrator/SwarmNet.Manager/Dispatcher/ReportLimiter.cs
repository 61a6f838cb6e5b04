namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Limits how often each node's reports of one kind are stored, since each is a write to the log. A report over the limit waits for its
/// turn, unless a later one replaces it, so the last one is always stored. Thread-safe.
/// </summary>
internal sealed class ReportLimiter(TimeProvider time)
{
    /// <summary>So many reports pass at once. After them, one passes in each <see cref="Interval"/>.</summary>
    public const int Burst = 10;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Account> _accounts = new(StringComparer.Ordinal);
    private int _pruneAt;

    /// <summary>Returns when the report may be stored. Throws Unavailable when the node has sent a later one meanwhile.</summary>
    public async Task WaitAsync(string nodeId, CancellationToken cancellationToken)
    {
        var (account, number) = Enter(nodeId);
        while (Take(account, number) is { Ticks: > 0 } wait)
        {
            // Timers count whole milliseconds.
            await Task.Delay(wait + TimeSpan.FromMilliseconds(1), time, cancellationToken);
        }
    }

    private (Account, long) Enter(string nodeId)
    {
        lock (_lock)
        {
            if (_accounts.Count >= _pruneAt)
            {
                var now = time.GetElapsedTime(_started);
                _accounts.Where(entry => entry.Value.SpentUntil < now).ToList().ForEach(entry => _accounts.Remove(entry.Key));
                _pruneAt = (2 * _accounts.Count) + 64;
            }

            var account = _accounts[nodeId] = _accounts.GetValueOrDefault(nodeId) ?? new Account();
            return (account, ++account.Reports);
        }
    }

    /// <summary>Takes a turn, or tells how long it is until the next one (the generic cell rate algorithm).</summary>
    private TimeSpan Take(Account account, long number)
    {
        lock (_lock)
        {
            if (number != account.Reports)
            {
                throw RpcError.Unavailable("the node reports too often, and a later report has replaced this one");
            }

            var now = time.GetElapsedTime(_started);
            var wait = account.SpentUntil - ((Burst - 1) * Interval) - now;
            if (wait <= TimeSpan.Zero)
            {
                account.SpentUntil = (account.SpentUntil > now ? account.SpentUntil : now) + Interval;
            }

            return wait;
        }
    }

    private sealed class Account
    {
        public TimeSpan SpentUntil { get; set; }

        public long Reports { get; set; }
    }
}
