using System.Net;

namespace SwarmNet.Dns;

/// <summary>Answers from a <see cref="ZoneView"/> by the rules of <see cref="DnsCore"/>, and forwards all other queries.</summary>
[Obsolete("Only for DnsEndpoint.")]
internal sealed class ZoneViewHandler : IDnsHandler, IAsyncDisposable
{
    private const int MaxUpstreams = 3;

    private readonly Lock _lock = new();
    private readonly DnsServerOptions _options;
    private readonly DnsForwarder _forwarder;
    private DnsRandom _random;
    private int _forwards;

    public ZoneViewHandler(DnsServerOptions options, ZoneView zone, IReadOnlyList<IPEndPoint> upstreams)
    {
        (_options, Zone, _random) = (options, zone, new(options.Seed ?? (ulong)Random.Shared.NextInt64()));
        _forwarder = new(upstreams.Take(MaxUpstreams), new() { Timeout = TimeoutFor(MaxUpstreams), Time = options.Time });
    }

    public ZoneView Zone { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void SetUpstreams(IReadOnlyList<IPEndPoint> upstreams) => _forwarder.Servers = [.. upstreams.Take(MaxUpstreams)];

    public ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken) =>
        TryAnswer(exchange) ? new(true) : ForwardAsync(exchange, cancellationToken);

    public ValueTask DisposeAsync() => _forwarder.DisposeAsync();

    private TimeSpan TimeoutFor(int servers) =>
        TimeSpan.FromSeconds(Math.Min(60, _options.UpstreamTimeout.TotalSeconds * Math.Max(1, servers)));

    private bool TryAnswer(DnsExchange exchange)
    {
        Span<char> text = stackalloc char[DnsName.MaxTextLength + 3];
        if (exchange.Class != DnsClass.IN || !DnsName.TryRead(exchange.Name, 0, text, out int length, out _))
        {
            return false;
        }

        switch (exchange.Type)
        {
            case DnsType.A or DnsType.AAAA or DnsType.MX when Zone.TryFind(text[..length], out var addresses):
                AddShuffled(exchange, exchange.Type switch
                {
                    DnsType.A => [.. addresses.IPv4.ToArray().Chunk(4)],
                    DnsType.AAAA => [.. addresses.IPv6.ToArray().Chunk(16)],
                    _ => [],
                });
                return true;
            case DnsType.PTR when ReverseName.TryParse(text[..length], out var address) && Zone.TryFindReverse(address, out var target):
                exchange.Add(DnsSection.Answer, exchange.Name, DnsType.PTR, DnsCore.TtlSeconds, target);
                return true;
            default:
                return false;
        }
    }

    private void AddShuffled(DnsExchange exchange, byte[][] addresses)
    {
        lock (_lock)
        {
            for (int i = 0; i < addresses.Length; i++)
            {
                int pick = i + _random.Next(addresses.Length - i);
                (addresses[i], addresses[pick]) = (addresses[pick], addresses[i]);
                if (!exchange.Add(DnsSection.Answer, exchange.Name, exchange.Type, DnsCore.TtlSeconds, addresses[i]))
                {
                    return;
                }
            }
        }
    }

    private async ValueTask<bool> ForwardAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeoutFor(_forwarder.Servers.Count), _options.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return Interlocked.Increment(ref _forwards) > _options.MaxForwardsPerEndpoint
                ? exchange.Clear(DnsResponseCode.Refused)
                : await _forwarder.HandleAsync(exchange, linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return exchange.Clear(DnsResponseCode.ServerFailure);
        }
        finally
        {
            Interlocked.Decrement(ref _forwards);
        }
    }
}
