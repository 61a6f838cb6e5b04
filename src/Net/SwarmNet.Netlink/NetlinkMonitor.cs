namespace SwarmNet.Netlink;

/// <summary>
/// The notifications of one family in one namespace. To follow a table without a gap: open the monitor, list the table, then read; list
/// again after each overrun.
/// </summary>
/// <typeparam name="TEvent">One notification, or the word that some were lost.</typeparam>
public abstract class NetlinkMonitor<TEvent> : IDisposable
{
    private readonly NetlinkSubscription _subscription;
    private readonly NetlinkParser<TEvent> _parser;
    private readonly TEvent _overrun;

    private protected NetlinkMonitor(NetlinkSubscription subscription, NetlinkParser<TEvent> parser, TEvent overrun) =>
        (_subscription, _parser, _overrun) = (subscription, parser, overrun);

    /// <summary>How often notifications were lost so far.</summary>
    public long Overruns => _subscription.Overruns;

    /// <summary>The events, in the order of the kernel, until <paramref name="cancellationToken"/> or <see cref="Dispose"/>. One reader at a time.</summary>
    public IAsyncEnumerable<TEvent> ReadAllAsync(CancellationToken cancellationToken = default) =>
        _subscription.ReadAllAsync(_parser, _overrun, cancellationToken);

    /// <inheritdoc/>
    public void Dispose()
    {
        _subscription.Dispose();
        GC.SuppressFinalize(this);
    }
}
