using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>Keeps one plugin running, and copies its output to the log. Disposing leaves its container as it is.</summary>
internal sealed partial class PluginRunner : IAsyncDisposable
{
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    private readonly ManagedPlugin _plugin;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<string?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;
    private volatile string? _failure;

    public PluginRunner(ManagedPlugin plugin, Func<Task<PluginHost>> open, TimeProvider time, ILogger logger)
    {
        (_plugin, _time, _logger) = (plugin, time, logger);
        _running = Task.Run(() => RunAsync(open, _stopping.Token));
    }

    /// <summary>The result of the first start: null once the plugin listens, or why it does not.</summary>
    public Task<string?> Started => _started.Task;

    /// <summary>Why the plugin is down; null while it listens, and during the first start.</summary>
    public string? Failure => _failure;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _started.TrySetResult("it was stopped");
        _stopping.Dispose();
    }

    private async Task RunAsync(Func<Task<PluginHost>> open, CancellationToken cancellationToken)
    {
        var delay = TimeSpan.Zero;
        while (true)
        {
            var begin = _time.GetTimestamp();
            try
            {
                Report(await RunOnceAsync(await open().WaitAsync(cancellationToken), cancellationToken));
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                Report(e.Message);
            }

            delay = RestartDecision.Longer(_time.GetElapsedTime(begin) > s_startTimeout ? TimeSpan.Zero : delay);
            await Task.Delay(delay, _time, cancellationToken);
        }
    }

    /// <summary>Adopts or starts the container, and says how it has ended.</summary>
    private async Task<string> RunOnceAsync(PluginHost host, CancellationToken cancellationToken)
    {
        var adopted = host.Find(_plugin) is { IsRunning: true } running ? running.Id : null;
        var id = adopted ?? await host.StartAsync(_plugin, cancellationToken);
        var output = FollowAsync(host, id, new() { Follow = true, Tail = adopted is null ? null : 0 }, cancellationToken);
        var begin = _time.GetTimestamp();
        while (!output.IsCompleted)
        {
            if (await IsListeningAsync())
            {
                Report(null);
                break;
            }

            if (_time.GetElapsedTime(begin) > s_startTimeout)
            {
                Report($"it does not listen on /run/docker/plugins/{_plugin.Config.Interface.Socket} after 30 s");
            }

            await Task.WhenAny(output, Task.Delay(s_poll, _time, cancellationToken));
        }

        var last = await output;
        var exitCode = await host.Engine.WaitAsync(id, WaitCondition.NotRunning, cancellationToken);
        return $"it exited with code {exitCode}{(last.Length > 0 ? ": " : "")}{last}";
    }

    /// <summary>Returns the last line when the container has ended.</summary>
    private async Task<string> FollowAsync(PluginHost host, string id, ContainerLogQuery query, CancellationToken cancellationToken)
    {
        var last = "";
        await foreach (var entry in host.Engine.ReadLogAsync(id, query, cancellationToken))
        {
            if (Encoding.UTF8.GetString(entry.Line.Span).Trim() is { Length: > 0 } line)
            {
                last = Printable.Of(line[..Math.Min(line.Length, 1000)]);
                LogOutput(_logger, _plugin.Name, last);
            }
        }

        return last;
    }

    private async Task<bool> IsListeningAsync()
    {
        try
        {
            await using var connection = await PluginClient.ConnectAsync(_plugin.Socket, CancellationToken.None);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private void Report(string? failure)
    {
        if (failure is not null && failure != _failure)
        {
            LogDown(_logger, _plugin.Name, failure);
        }

        _failure = failure;
        _started.TrySetResult(failure);
    }

    [LoggerMessage(4244, LogLevel.Information, "Plugin {Plugin}: {Line}")]
    private static partial void LogOutput(ILogger logger, string plugin, string line);

    [LoggerMessage(4245, LogLevel.Error, "Plugin {Plugin} is down: {Error}")]
    private static partial void LogDown(ILogger logger, string plugin, string error);
}
