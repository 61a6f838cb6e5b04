using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// Runs a refresh for each network that was asked for; requests that come while one is waiting are one. What fails is tried again, after pauses that grow from
/// 1 s to 30 s, or with the next request.
/// </summary>
internal sealed partial class RefreshLoop : IAsyncDisposable
{
    private static readonly TimeSpan _firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(30);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly HashSet<string> _requested = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<string, CancellationToken, Task> _refresh;
    private readonly TimeSpan _debounce;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly Task _loop;
    private TimeSpan _pause = _firstPause;
    private ITimer? _again;

    /// <param name="refresh">What to do for a network.</param>
    /// <param name="debounce">Requests in this time become one.</param>
    /// <param name="logger">Where failures go.</param>
    /// <param name="time">Clock of the pauses after failures; the system's when null.</param>
    public RefreshLoop(Func<string, CancellationToken, Task> refresh, TimeSpan debounce, ILogger logger, TimeProvider? time = null)
    {
        _debounce = debounce;
        _refresh = refresh;
        _logger = logger;
        _time = time ?? TimeProvider.System;
        _loop = Task.Run(RunAsync);
    }

    public void Request(string networkId)
    {
        lock (_requested)
        {
            _requested.Add(networkId);
        }

        _wake.Writer.TryWrite(true);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        _again?.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (await _wake.Reader.WaitToReadAsync(_stop.Token).ConfigureAwait(false))
            {
                await Task.Delay(_debounce, _stop.Token).ConfigureAwait(false);
                _wake.Reader.TryRead(out _);
                List<string> networks;
                lock (_requested)
                {
                    networks = [.. _requested];
                    _requested.Clear();
                }

                var failed = new List<string>();
                foreach (var network in networks)
                {
                    if (!await TryRefreshAsync(network).ConfigureAwait(false))
                    {
                        failed.Add(network);
                    }
                }

                TryAgainLater(failed);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node's network ends.
        }
    }

    private async Task<bool> TryRefreshAsync(string network)
    {
        try
        {
            await _refresh(network, _stop.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (!_stop.IsCancellationRequested)
        {
            LogFailed(network, e);
            return false;
        }
    }

    private void TryAgainLater(List<string> failed)
    {
        if (failed.Count == 0)
        {
            _pause = _firstPause;
            return;
        }

        lock (_requested)
        {
            _requested.UnionWith(failed);
        }

        _again?.Dispose();
        _again = _time.CreateTimer(_ => _wake.Writer.TryWrite(true), null, _pause, Timeout.InfiniteTimeSpan);
        _pause = 2 * _pause < _maxPause ? 2 * _pause : _maxPause;
    }

    [LoggerMessage(3010, LogLevel.Error, "Network {NetworkId} cannot be brought up to date; it is tried again")]
    private partial void LogFailed(string networkId, Exception error);
}
