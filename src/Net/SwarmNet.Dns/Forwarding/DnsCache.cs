namespace SwarmNet.Dns;

/// <summary>
/// Keeps another handler's answers for their TTL, negative ones (RFC 2308) and failures (RFC 9520) too, and gives stale ones when it fails or is late (RFC 8767).
/// A hit allocates nothing and takes no lock. Thread-safe.
/// </summary>
public sealed class DnsCache : IDnsHandler
{
    private readonly IDnsHandler _inner;
    private readonly DnsCacheOptions _options;
    private readonly long _origin;
    private volatile CacheTable _table;

    /// <summary>An empty one.</summary>
    /// <param name="inner">
    /// Its answers go to all clients, so put what depends on the client in front of the cache. It is asked as if over TCP, for the whole answer. If it is a
    /// <see cref="DnsForwarder"/>, the cache is cleared when its servers change.
    /// </param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public DnsCache(IDnsHandler inner, DnsCacheOptions? options = null)
    {
        (_inner, _options) = (inner, (options ?? new()).Checked());
        (_origin, _table) = (_options.Time.GetTimestamp(), new(_options.MaxBytes));
        if (inner is DnsForwarder forwarder)
        {
            forwarder.ServersChanged += Clear;
        }
    }

    private double Now => _options.Time.GetElapsedTime(_origin).TotalSeconds;

    /// <summary>Forgets all answers, also those that are still on their way.</summary>
    public void Clear() => _table = new(_options.MaxBytes);

    /// <inheritdoc/>
    public ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        if (_inner is DnsForwarder forwarder)
        {
            forwarder.Follow();
            if (!forwarder.Admits(exchange.Client))
            {
                return new(exchange.Clear(DnsResponseCode.Refused));
            }
        }

        var table = _table;
        var (entry, now) = (table.Find(exchange), Now);
        if (now < entry.AskAt || (now < entry.UsableUntil && cancellationToken.IsCancellationRequested))
        {
            return new(Give(entry, exchange, now));
        }

        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<bool>(cancellationToken)
            : MissAsync(table, now < entry.UsableUntil ? entry : null, exchange, now, cancellationToken);
    }

    private static bool Give(CacheEntry entry, DnsExchange exchange, double now)
    {
        ForwardingTelemetry.LookedUp(now < entry.FreshUntil ? "hit" : now < entry.UsableUntil ? "stale" : "failure");
        return entry.WriteTo(exchange, now);
    }

    private async ValueTask<bool> MissAsync(CacheTable table, CacheEntry? stale, DnsExchange exchange, double now, CancellationToken cancellationToken)
    {
        var question = new Question(exchange);
        var asking = AskAsync(table, question, exchange.Client, (ulong)exchange.Random.Next(int.MaxValue), cancellationToken);
        if (stale is not null)
        {
            await ((Task)asking).WaitAsync(_options.StaleAnswerDelay, _options.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (!asking.IsCompleted)
            {
                // The question goes on, and its answer will be kept. The next clients need not wait for it.
                Failed(table, question);
            }

            if (asking is not { IsCompletedSuccessfully: true, Result: null or { IsConclusive: true } })
            {
                return Give(stale, exchange, now);
            }
        }

        ForwardingTelemetry.LookedUp("miss");
        return await asking.ConfigureAwait(false) is { } answer && answer.WriteTo(exchange, (0, CacheEntry.TtlLimit(answer, _options)));
    }

    /// <summary>With an exchange of its own, which has room for any answer and may outlive the client's. Null when the handler declines.</summary>
    private async Task<StoredAnswer?> AskAsync(CacheTable table, Question question, DnsPeer client, ulong seed, CancellationToken cancellationToken)
    {
        var whole = new DnsExchange(seed);
        whole.Begin(question.Query, client, DnsTransport.Tcp, payloadSize: 0, cookie: []);
        try
        {
            var answer = await _inner.HandleAsync(whole, cancellationToken).ConfigureAwait(false)
                ? StoredAnswer.Parse(whole.Finish().Span) ?? throw new InvalidDataException("The handler's answer has a malformed record, or expands to more than 256 KiB.")
                : null;
            table.Update(question, entry => entry.After(answer, Now, _options));
            return answer;
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            Failed(table, question);
            throw;
        }
    }

    private void Failed(CacheTable table, Question question) => table.Update(question, entry => entry.AfterFailure(Now, _options));
}
