using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>
/// Delivers a container's output from its log files to a receiver, for as long as there is a container. No receiver holds up who writes: what it does not take waits in
/// the files, across starts of the daemon, for as long as those are kept. After a crash the last lines are sent again. A line that can never be delivered is left out.
/// </summary>
internal sealed partial class LogDelivery : IAsyncDisposable
{
    private const int LinesPerPosition = 256;
    private const int MaxAnswerBytes = 256;
    private const int LastPauses = 5;

    private static readonly TimeSpan _firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _longestPause = TimeSpan.FromSeconds(30);

    // At the end: for how long a receiver may take nothing, and one that took nothing before.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _lastTry = TimeSpan.FromMilliseconds(200);

    private readonly ContainerLog _log;
    private readonly string _positionFile;
    private readonly LogDriverOptions _options;
    private readonly string _name;
    private readonly ILogFormat _format;
    private readonly Uri _address;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _last = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _delivering;
    private LogConnection? _connection;
    private volatile bool _isAway;
    private volatile int _taken;
    private bool _hasLeftOut;

    public LogDelivery(ContainerLog log, string positionFile, LogDriverOptions options, LogSource source, TimeProvider time, ILogger logger)
    {
        (_log, _positionFile, _options, _name, _time, _logger) = (log, positionFile, options, source.Name, time, logger);
        _address = options.Address ?? new Uri(options.Driver switch
        {
            "journald" => "unix:///run/systemd/journal/socket",
            "syslog" => "unix:///dev/log",
            _ => "tcp://127.0.0.1:24224",
        });
        _format = options.Driver switch
        {
            "journald" => new JournaldFormat(source),
            "gelf" => new GelfFormat(source, options.Compression),
            "fluentd" => new FluentdFormat(source, options.HasSubSeconds, options.IsAcknowledged),
            _ => new SyslogFormat(
                source, options.Facility, options.SyslogFormat, _address.Scheme.StartsWith("unix", StringComparison.Ordinal),
                hasLengths: _address.Scheme == "tcp+tls" && options.SyslogFormat.StartsWith("rfc5424", StringComparison.Ordinal)),
        };
        _delivering = Task.Run(DeliverAsync);
    }

    /// <summary>The container goes: delivers what is left, as long as the receiver takes it. One that was away has one more chance, and nobody waits for it.</summary>
    public async Task FinishAsync()
    {
        var pause = _isAway ? _lastTry : _patience;
        _last.TrySetResult();
        for (var (taken, pauses) = (-1, 0); !_delivering.IsCompleted && taken != _taken && pauses < LastPauses; pauses++)
        {
            taken = _taken;
            await Task.WhenAny(_delivering, Task.Delay(pause, _time));
        }

        if (!_delivering.IsCompletedSuccessfully)
        {
            LogLost(_name, _address);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _delivering.ContinueWith(static _ => { }, TaskScheduler.Default);
        _connection?.Dispose();
    }

    private async Task DeliverAsync()
    {
        while (true)
        {
            try
            {
                await DeliverFilesAsync();
                return;
            }
            catch (Exception e) when (!_last.Task.IsCompleted && !_stopping.IsCancellationRequested)
            {
                LogUnreadable(_name, _address, e.Message);
                await PauseAsync(_longestPause);
            }
        }
    }

    private async Task DeliverFilesAsync()
    {
        var (number, offset) = Restore();
        using var reader = new ContainerLogReader(_log, number, offset);
        var skipped = 0;
        while (true)
        {
            var isLast = _last.Task.IsCompleted;
            var (grown, _) = _log.Signal();
            for (var lines = 1; reader.TryRead(out var entry); lines++)
            {
                await DeliverAsync(entry);
                if (lines % LinesPerPosition == 0)
                {
                    Store(reader.Position);
                }
            }

            Store(reader.Position);
            if (reader.Skipped > skipped)
            {
                skipped = reader.Skipped;
                LogTooSlow(_name, _address);
            }

            if (isLast)
            {
                return;
            }

            await Task.WhenAny(grown, _last.Task).WaitAsync(_stopping.Token);
        }
    }

    private async Task DeliverAsync(ContainerLogEntry entry)
    {
        for (var pause = _firstPause; ; pause = pause < _longestPause / 2 ? 2 * pause : _longestPause)
        {
            // An attempt that began before the container's end does not use up the last one.
            var isLast = _last.Task.IsCompleted;
            try
            {
                await SendAsync(entry);
                _isAway = false;
                _taken++;
                return;
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested)
            {
                _connection?.Dispose();
                _connection = null;
                if (e is not (IOException or SocketException or FormatException) || e is SocketException { SocketErrorCode: SocketError.MessageSize })
                {
                    // It is the line, and would be the next time. Said once: how many there are is the container's choice.
                    if (!_hasLeftOut)
                    {
                        _hasLeftOut = true;
                        LogLeftOut(_name, _address, e.Message);
                    }

                    return;
                }

                if (!_isAway)
                {
                    _isAway = true;
                    LogAway(_name, _address, e.Message);
                }

                if (isLast)
                {
                    throw;
                }

                await PauseAsync(pause);
            }
        }
    }

    /// <summary>Until the next try, or the last one.</summary>
    private Task PauseAsync(TimeSpan pause) => Task.WhenAny(Task.Delay(pause, _time, _stopping.Token), _last.Task).WaitAsync(_stopping.Token);

    private async Task SendAsync(ContainerLogEntry entry)
    {
        if (_connection?.HasEnded == true)
        {
            _connection.Dispose();
            _connection = null;
        }

        _connection ??= await LogConnection.OpenAsync(_address, _options, _stopping.Token);
        foreach (var message in _format.Encode(entry, _connection.IsStream))
        {
            await _connection.SendAsync(message, _stopping.Token);
        }

        if (_format.IsConfirmedBy(default))
        {
            return;
        }

        var answer = new byte[MaxAnswerBytes];
        for (var count = 0; !_format.IsConfirmedBy(answer.AsMemory(0, count));)
        {
            count += await _connection.ReceiveAsync(answer.AsMemory(count), _stopping.Token);
        }
    }

    private (int Number, long Offset) Restore()
    {
        var fields = StoredPath.IsFile(_positionFile) ? File.ReadAllText(_positionFile).Split(' ') : [];
        return fields.Length == 2 && int.TryParse(fields[0], CultureInfo.InvariantCulture, out var number) && long.TryParse(fields[1], CultureInfo.InvariantCulture, out var offset)
            ? (number, offset) : (1, 0);
    }

    private void Store((int Number, long Offset) position)
    {
        try
        {
            Container.Write(_positionFile, System.Text.Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{position.Number} {position.Offset}")));
        }
        catch (IOException)
        {
            // Lines are sent again after the daemon's next start: better than none.
        }
    }

    [LoggerMessage(4220, LogLevel.Warning, "Output of container {Name} waits in its log files, as {Address} does not take it: {Error}")]
    private partial void LogAway(string name, Uri address, string error);

    [LoggerMessage(4221, LogLevel.Warning, "Output of container {Name} is lost for {Address}, which was away or too slow for longer than log files are kept (cache-max-size, cache-max-file)")]
    private partial void LogTooSlow(string name, Uri address);

    [LoggerMessage(4223, LogLevel.Warning, "Lines of container {Name} that cannot be sent to {Address} are left out there: {Error}")]
    private partial void LogLeftOut(string name, Uri address, string error);

    [LoggerMessage(4224, LogLevel.Error, "Output of container {Name} for {Address} waits, as its log files cannot be read: {Error}")]
    private partial void LogUnreadable(string name, Uri address, string error);

    [LoggerMessage(4222, LogLevel.Warning, "The last output of container {Name}, which is removed, was not taken by {Address}")]
    private partial void LogLost(string name, Uri address);
}
