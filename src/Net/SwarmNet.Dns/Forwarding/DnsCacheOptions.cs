namespace SwarmNet.Dns;

/// <summary>Settings of a <see cref="DnsCache"/>. Durations are from 0 to 7 days.</summary>
public sealed record DnsCacheOptions
{
    /// <summary>Of all answers with their bookkeeping; a usual one takes about 400.</summary>
    public long MaxBytes { get; init; } = 8 << 20;

    /// <summary>Longer TTLs are cut to this.</summary>
    public TimeSpan MaxTtl { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The same for NXDOMAIN and NODATA (RFC 2308 §5); 0 keeps none.</summary>
    public TimeSpan MaxNegativeTtl { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>A failure is kept for a second, and twice as long each time it recurs, up to this (RFC 9520 §3.2). At most 5 minutes; 0 keeps none.</summary>
    public TimeSpan MaxFailureTtl { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>For so long after its TTL an answer is given when no new one can be had (RFC 8767); 0 for never.</summary>
    public TimeSpan MaxStale { get; init; } = TimeSpan.FromDays(1);

    /// <summary>How long a client waits for a new answer when there is a stale one (RFC 8767 §5).</summary>
    public TimeSpan StaleAnswerDelay { get; init; } = TimeSpan.FromMilliseconds(1800);

    /// <summary>Of all these.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    internal DnsCacheOptions Checked()
    {
        Check(MaxTtl, nameof(MaxTtl), TimeSpan.FromDays(7));
        Check(MaxNegativeTtl, nameof(MaxNegativeTtl), TimeSpan.FromDays(7));
        Check(MaxFailureTtl, nameof(MaxFailureTtl), TimeSpan.FromMinutes(5));
        Check(MaxStale, nameof(MaxStale), TimeSpan.FromDays(7));
        Check(StaleAnswerDelay, nameof(StaleAnswerDelay), TimeSpan.FromDays(7));
        return MaxBytes > 0 ? this : throw new ArgumentException($"{nameof(MaxBytes)} must be at least 1, not {MaxBytes}.");
    }

    private static void Check(TimeSpan value, string name, TimeSpan most)
    {
        if (value < TimeSpan.Zero || value > most)
        {
            throw new ArgumentException($"{name} must be from 0 to {most}, not {value}.");
        }
    }
}
