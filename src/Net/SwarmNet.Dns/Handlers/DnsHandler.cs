using Microsoft.Extensions.Logging;

namespace SwarmNet.Dns;

/// <summary>Handlers made of functions and of other handlers.</summary>
public static class DnsHandler
{
    /// <summary>
    /// Asks one after the other until one answers: put a zone before the one that it is below. When that answer ends in a CNAME and the
    /// client desires recursion, all are asked for the CNAME's target too.
    /// </summary>
    public static IDnsHandler Chain(params IEnumerable<IDnsHandler> handlers) => new Sequence([.. handlers]);

    /// <summary>A function that does at once what <see cref="IDnsHandler.HandleAsync"/> does.</summary>
    public static IDnsHandler From(Func<DnsExchange, bool> handle) => new Function((exchange, _) => new(handle(exchange)));

    /// <summary>A function as <see cref="IDnsHandler.HandleAsync"/>.</summary>
    public static IDnsHandler From(Func<DnsExchange, CancellationToken, ValueTask<bool>> handle) => new Function(handle);

    /// <summary>Logs each question that <paramref name="inner"/> answers, with client and code, as information.</summary>
    public static IDnsHandler Logged(this IDnsHandler inner, ILogger logger) => From(async (exchange, cancellationToken) =>
    {
        var isAnswered = await inner.HandleAsync(exchange, cancellationToken).ConfigureAwait(false);
        if (isAnswered)
        {
            logger.Answered(exchange);
        }

        return isAnswered;
    });

    private sealed class Function(Func<DnsExchange, CancellationToken, ValueTask<bool>> handle) : IDnsHandler
    {
        public ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken) => handle(exchange, cancellationToken);
    }

    private sealed class Sequence(IDnsHandler[] handlers) : IDnsHandler
    {
        public async ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
        {
            foreach (var handler in handlers)
            {
                if (await handler.HandleAsync(exchange, cancellationToken).ConfigureAwait(false))
                {
                    if (exchange.HasOpenAlias)
                    {
                        await exchange.FollowAliasAsync(this, cancellationToken).ConfigureAwait(false);
                    }

                    return true;
                }
            }

            return false;
        }
    }
}
