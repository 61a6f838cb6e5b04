namespace SwarmNet.Dns;

/// <summary>What is known about a question, and how news changes it. Pure; times are seconds.</summary>
/// <param name="Answer">Null when there have been only failures.</param>
/// <param name="FreshUntil">The end of its TTL.</param>
/// <param name="UsableUntil">The end of its time as a stale answer.</param>
/// <param name="AskAt">Before this nobody is asked.</param>
/// <param name="Backoff">For how long the last failure was kept.</param>
internal sealed record CacheEntry(StoredAnswer? Answer, double FreshUntil, double UsableUntil, double AskAt, double Backoff)
{
    /// <summary>RFC 8767 §4.</summary>
    private const uint StaleTtl = 30;

    public static CacheEntry None { get; } = new(null, 0, 0, 0, 0);

    public static uint TtlLimit(StoredAnswer answer, DnsCacheOptions options) =>
        (uint)(answer.IsNegative && options.MaxNegativeTtl < options.MaxTtl ? options.MaxNegativeTtl : options.MaxTtl).TotalSeconds;

    /// <summary>After the handler has answered, or declined with null. REFUSED is about the client, so it changes nothing for the others.</summary>
    public CacheEntry After(StoredAnswer? answer, double now, DnsCacheOptions options) => answer switch
    {
        { IsConclusive: true } when Math.Min(answer.Ttl, TtlLimit(answer, options)) is > 0 and var ttl =>
            new(answer, now + ttl, now + ttl + options.MaxStale.TotalSeconds, now + ttl, 0),
        null or { IsConclusive: true } => None,
        { Code: DnsResponseCode.ServerFailure } => AfterFailure(now, options),
        _ => this,
    };

    /// <summary>Those who waited together count as one failure, and one that is long past does not count.</summary>
    public CacheEntry AfterFailure(double now, DnsCacheOptions options)
    {
        var most = options.MaxFailureTtl.TotalSeconds;
        var backoff = Math.Min(now - AskAt > most ? 1 : Math.Max(1, 2 * Backoff), most);
        return now < AskAt || backoff == 0 ? this : this with { AskAt = now + backoff, Backoff = backoff };
    }

    /// <summary>The fresh answer, else the stale one, whose signatures may have run out, else SERVFAIL.</summary>
    public bool WriteTo(DnsExchange exchange, double now)
    {
        var (ttl, doubted) = now < FreshUntil ? ((uint)(FreshUntil - now), DnsFlags.None) : (StaleTtl, DnsFlags.AuthenticData);
        return now < UsableUntil ? Answer!.WriteTo(exchange, (ttl, ttl), DnsFlags.Authoritative | doubted, rotates: true) : exchange.Clear(DnsResponseCode.ServerFailure);
    }
}
