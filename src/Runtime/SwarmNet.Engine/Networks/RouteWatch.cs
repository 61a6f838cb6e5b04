using Microsoft.Extensions.Logging;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// Reports when the host's routing rules change, or a route or an address of one of our links is removed. systemd-networkd removes the
/// rules that it did not add whenever it configures a link, and a network manager flushes every link that it takes over. Published ports
/// follow the rules that the host's owner adds.
/// </summary>
internal sealed partial class RouteWatch : IAsyncDisposable
{
    // No link has this index: it stands for a rule, a route without a link, or lost notifications.
    private const int Anything = 0;

    private readonly RtnetlinkMonitor _monitor =
        RtnetlinkMonitor.Open(RtnetlinkGroups.Address | RtnetlinkGroups.Route | RtnetlinkGroups.Rule);
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<int> _touched = [];
    private readonly HashSet<int> _gainers = [];
    private readonly HashSet<int> _knownLinks = [];
    private readonly Func<string, bool> _isOurLink;
    private readonly Func<CancellationToken, Task> _removed;
    private readonly ILogger _logger;
    private readonly RefreshLoop _loop;
    private readonly Task _listening;

    /// <param name="isOurLink">Tells by a link's name.</param>
    /// <param name="removed">Called once for all removals of 200 ms, which also paces a contest with another program.</param>
    /// <param name="logger">Where failures go.</param>
    public RouteWatch(Func<string, bool> isOurLink, Func<CancellationToken, Task> removed, ILogger logger)
    {
        (_isOurLink, _removed, _logger) = (isOurLink, removed, logger);
        _loop = new RefreshLoop(ReportAsync, TimeSpan.FromMilliseconds(200), logger);
        _listening = Task.Run(ListenAsync);
    }

    /// <summary>Called when a link that is not ours has got an address, or its first route.</summary>
    public Action? LinkChanged { get; init; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _listening.ConfigureAwait(false);
        await _loop.DisposeAsync().ConfigureAwait(false);
        _monitor.Dispose();
        _stop.Dispose();
    }

    /// <summary>The link that lost something; null when the event does not matter.</summary>
    private static int? LinkOf(in RtnetlinkEvent change) => change switch
    {
        { Kind: RtnetlinkEventKind.Overrun } or { Rule: not null } => Anything,
        { Kind: RtnetlinkEventKind.Removed, Address: { } address } => address.Link,
        { Kind: RtnetlinkEventKind.Removed, Route: { } route } => route.Link,
        _ => null,
    };

    private int? GainerOf(in RtnetlinkEvent change)
    {
        lock (_touched)
        {
            return change.Address?.Link ?? (change.Route?.Link is > 0 and var link && !_knownLinks.Contains(link) ? link : null);
        }
    }

    private async Task ListenAsync()
    {
        try
        {
            await foreach (var change in _monitor.ReadAllAsync(_stop.Token).ConfigureAwait(false))
            {
                if (LinkOf(change) is { } link)
                {
                    lock (_touched)
                    {
                        _touched.Add(link);
                    }

                    _loop.Request("host routes");
                }
                else if (GainerOf(change) is { } gainer)
                {
                    lock (_touched)
                    {
                        _gainers.Add(gainer);
                    }

                    _loop.Request("host routes");
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Disposed.
        }
        catch (NetlinkException e)
        {
            LogEnded(_logger, e.Message);
        }
    }

    private async Task ReportAsync(string _, CancellationToken cancellationToken)
    {
        int[] touched, gainers;
        lock (_touched)
        {
            (touched, gainers) = ([.. _touched], [.. _gainers]);
            _touched.Clear();
            _gainers.Clear();
        }

        using var host = Rtnetlink.Open();
        if (Array.FindAll(gainers, index => host.FindLink(index) is { } link && !_isOurLink(link.Name)) is { Length: > 0 } foreign)
        {
            lock (_touched)
            {
                _knownLinks.UnionWith(foreign);
            }

            LinkChanged?.Invoke();
        }

        // A link that is gone took its routes with it. One that was set down is left to the periodic repair.
        if (touched.Any(index => index == Anything || (host.FindLink(index) is { IsUp: true } link && _isOurLink(link.Name))))
        {
            await _removed(cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(3061, LogLevel.Error, "Removed routes are now restored only by the periodic repair: {Reason}")]
    private static partial void LogEnded(ILogger logger, string reason);
}
