using System.Collections.Concurrent;

namespace SwarmNet.Dns;

/// <summary>
/// A server without its sockets: a query's bytes in, the answer's bytes out. Applies the rules of headers, EDNS (RFC 6891) and cookies (RFC 7873) and asks a handler
/// the rest. Throws for no input, and allocates nothing when the handler answers at once. Thread-safe.
/// </summary>
public sealed class DnsResponder
{
    private const int MaxIdleExchanges = 256;

    private readonly ConcurrentQueue<DnsExchange> _idle = [];
    private readonly DnsCookies _cookies;
    private long _lastComplaint;

    /// <summary>Checks the options.</summary>
    /// <exception cref="ArgumentException">One is out of its range.</exception>
    public DnsResponder(DnsServerOptions? options = null)
    {
        Options = (options ?? new()).Checked();
        _cookies = new DnsCookies(Options.CookieSecret);
    }

    /// <summary>As they were given.</summary>
    public DnsServerOptions Options { get; }

    /// <summary>An exchange from the pool, or a new one.</summary>
    public DnsExchange Rent() => _idle.TryDequeue(out var exchange) ? exchange : new((ulong)Random.Shared.NextInt64());

    /// <summary>Gives back one whose answer has been sent.</summary>
    public void Return(DnsExchange exchange)
    {
        if (_idle.Count < MaxIdleExchanges)
        {
            _idle.Enqueue(exchange);
        }
    }

    /// <summary>The answer, which is valid until <paramref name="exchange"/> is used again; empty when none is to be sent.</summary>
    /// <param name="message">Without TCP's length. Not needed any more when this call returns.</param>
    /// <param name="client">Its sender.</param>
    /// <param name="transport">Decides how long the answer may be.</param>
    /// <param name="handler">Gets the question if the query is well-formed.</param>
    /// <param name="exchange">Not in use.</param>
    /// <param name="cancellationToken">For the handler; when it gives up for that, there is no answer.</param>
    public ValueTask<ReadOnlyMemory<byte>> RespondAsync(
        ReadOnlySpan<byte> message, DnsPeer client, DnsTransport transport, IDnsHandler handler, DnsExchange exchange, CancellationToken cancellationToken = default)
    {
        if (!ParsedQuery.TryParse(message, out var query))
        {
            DnsTelemetry.Dropped("no_query");
            return default;
        }

        var needsCookie = Options.RequireCookies && transport == DnsTransport.Udp;
        Span<byte> cookie = stackalloc byte[DnsCookies.Length];
        if (query is { Code: DnsResponseCode.NoError, Cookie.IsEmpty: false })
        {
            var now = Options.Time.GetUtcNow().ToUnixTimeSeconds();
            var isChecked = query.Name.IsEmpty ? query.Cookie.Length > 8 : needsCookie;
            query.Code = isChecked && !_cookies.IsValid(query.Cookie, client, now) ? DnsResponseCode.BadCookie : query.Code;
            _cookies.Issue(query.Cookie, client, now, cookie);
        }
        else
        {
            cookie = [];
        }

        exchange.Begin(query, client, transport, Options.UdpPayloadSize, cookie);
        if (query.Code != DnsResponseCode.NoError || query.Name.IsEmpty)
        {
            return new(Finish(exchange));
        }

        if (needsCookie && cookie.IsEmpty)
        {
            exchange.Flags = DnsFlags.Truncated;
            return new(Finish(exchange));
        }

        return AskAsync(handler, exchange, cancellationToken);
    }

    private async ValueTask<ReadOnlyMemory<byte>> AskAsync(IDnsHandler handler, DnsExchange exchange, CancellationToken cancellationToken)
    {
        try
        {
            _ = await handler.HandleAsync(exchange, cancellationToken).ConfigureAwait(false) || exchange.Clear(DnsResponseCode.Refused);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return default;
        }
        catch (Exception error)
        {
            // Clients choose how often this happens: once a second is said, all are counted.
            var second = Options.Time.GetUtcNow().ToUnixTimeSeconds();
            if (Interlocked.Exchange(ref _lastComplaint, second) != second)
            {
                Options.Logger.HandlerFailed(error, exchange.ToString());
            }

            exchange.Clear(DnsResponseCode.ServerFailure);
        }

        return Finish(exchange);
    }

    private ReadOnlyMemory<byte> Finish(DnsExchange exchange)
    {
        exchange.Flags |= Options.IsRecursionAvailable ? DnsFlags.RecursionAvailable : 0;
        DnsTelemetry.Responded(exchange);
        return exchange.Finish();
    }
}
