using Google.Protobuf.WellKnownTypes;
using SwarmNet.Engine.Images;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>A health check's settings with Docker's defaults, from the service or else the image.</summary>
/// <param name="Command">Arguments of the check.</param>
/// <param name="Interval">Between the end of a check and the next.</param>
/// <param name="Timeout">After which a check has failed.</param>
/// <param name="StartPeriod">During which failures do not count.</param>
/// <param name="StartInterval">Interval in the start period.</param>
/// <param name="Retries">Failures in a row that make it unhealthy.</param>
internal sealed record HealthSettings(
    IReadOnlyList<string> Command, TimeSpan Interval, TimeSpan Timeout, TimeSpan StartPeriod, TimeSpan StartInterval, int Retries)
{
    /// <summary>Whether the service or the image states <see cref="StartInterval"/>.</summary>
    public bool HasStartInterval { get; private init; }

    /// <summary>Whether extra probes run between the regular ones until the first success.</summary>
    public bool ProbesEarly { get; init; }

    /// <summary>The settings; null without a check. A <see cref="NetworkProbe"/> replaces the command, and keeps the times.</summary>
    public static HealthSettings? Of(
        HealthConfig? service, ImageHealthcheck? image, IReadOnlyList<string>? shell = null, NetworkProbe? probe = null)
    {
        var test = service?.Test is { Count: > 0 } own ? own : image?.Test ?? (IReadOnlyList<string>)[];
        string[]? command = test switch
        {
            _ when probe is not null && service?.Test is not ["NONE", ..] => [],
            ["CMD", _, ..] => [.. test.Skip(1)],
            ["CMD-SHELL", var line, ..] => [.. shell ?? ["/bin/sh", "-c"], line],
            _ => null,
        };
        return command is null ? null : new HealthSettings(
            command,
            Pick(service?.Interval, image?.Interval, 30),
            Pick(service?.Timeout, image?.Timeout, 30),
            Pick(service?.StartPeriod, image?.StartPeriod, 0),
            Pick(service?.StartInterval, image?.StartInterval, 5),
            service?.Retries > 0 ? service.Retries : image?.Retries > 0 ? image.Retries : 3)
        {
            HasStartInterval = service?.StartInterval?.ToTimeSpan() > TimeSpan.Zero || image?.StartInterval > 0,
        };
    }

    private static TimeSpan Pick(Duration? service, long? imageNanoseconds, int defaultSeconds)
    {
        var own = service?.ToTimeSpan() ?? TimeSpan.Zero;
        var chosen = own > TimeSpan.Zero ? own
            : imageNanoseconds > 0 ? TimeSpan.FromTicks(imageNanoseconds.Value / 100) : TimeSpan.FromSeconds(defaultSeconds);

        // A timer cannot wait for much longer.
        return chosen.TotalDays < 49 ? chosen : TimeSpan.FromDays(49);
    }
}

/// <summary>One run of a health check.</summary>
/// <param name="Start">When it began.</param>
/// <param name="End">When it ended.</param>
/// <param name="ExitCode">0 for success; -1 when it took too long.</param>
/// <param name="Output">What it wrote, at most 4 KiB.</param>
public sealed record HealthProbe(DateTimeOffset Start, DateTimeOffset End, int ExitCode, string Output);

/// <summary>Runs the health check of one running container until it is told to stop.</summary>
internal sealed class HealthMonitor : IDisposable
{
    private const int KeptProbes = 5;

    // A check that ends this long after its timeout shows that the daemon itself was not running.
    private static readonly TimeSpan s_standstill = TimeSpan.FromSeconds(2);

    // The pause before an extra probe is a tenth of the container's age, so a long start costs few of them.
    private const int AgePerPause = 10;
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(50);

    private readonly HealthSettings _settings;
    private readonly Func<IReadOnlyList<string>, Action, CancellationToken, Task<(int ExitCode, string Output)>> _probe;
    private readonly Action<string> _changed;
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource _healthy = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _unhealthy = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopSource = new();
    private readonly CancellationToken _stopping;
    private volatile IReadOnlyList<HealthProbe> _probes = [];
    private volatile string _status = "starting";
    private TimeSpan _extraTook;
    private int _isDisposed;

    /// <param name="settings">What to run, and how often.</param>
    /// <param name="probe">Runs a command in the container, and calls the action once it has started, which begins the timeout.</param>
    /// <param name="changed">Told of each new status.</param>
    /// <param name="time">Clock.</param>
    public HealthMonitor(
        HealthSettings settings,
        Func<IReadOnlyList<string>, Action, CancellationToken, Task<(int ExitCode, string Output)>> probe,
        Action<string> changed,
        TimeProvider time)
    {
        (_settings, _probe, _changed, _time) = (settings, probe, changed, time);
        _stopping = _stopSource.Token;
        Completion = Task.Run(RunAsync);
    }

    /// <summary>The first success.</summary>
    public Task Healthy => _healthy.Task;

    /// <summary>The first time that there were too many failures in a row. The first success resets it.</summary>
    public Task Unhealthy => _unhealthy.Task;

    /// <summary>The loop; never faults.</summary>
    public Task Completion { get; }

    /// <summary>Docker's word for how it stands: <c>starting</c>, <c>healthy</c> or <c>unhealthy</c>.</summary>
    public string Status => _status;

    /// <summary>Failures in a row.</summary>
    public int Failures { get; private set; }

    /// <summary>The last runs, the newest last.</summary>
    public IReadOnlyList<HealthProbe> Probes => _probes;

    /// <summary>Ends the loop; <see cref="Completion"/> tells when it has ended.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _stopSource.Cancel();
            _stopSource.Dispose();
        }
    }

    private async Task RunAsync()
    {
        var start = _time.GetTimestamp();
        var (took, wasLate) = (TimeSpan.Zero, false);

        // Only a regular probe ends the start period.
        var hasPassed = false;
        try
        {
            while (true)
            {
                var isStarting = !hasPassed && _time.GetElapsedTime(start) < _settings.StartPeriod;
                var interval = isStarting && _settings.StartInterval < _settings.Interval ? _settings.StartInterval : _settings.Interval;

                // However short an interval the image asks for: at least half of the time no check runs.
                await PauseAsync(Longer(interval, took), start);
                var began = _time.GetTimestamp();
                var isSuccess = await SucceedsAsync(isExtra: false);
                took = _time.GetElapsedTime(began);
                if (!isSuccess && took > _settings.Timeout + s_standstill && !wasLate)
                {
                    // The check may have passed in time, unheard. The next one counts in any case.
                    (took, wasLate) = (TimeSpan.Zero, true);
                    continue;
                }

                wasLate = false;
                if (isSuccess)
                {
                    hasPassed = true;
                    Pass();
                }
                else if ((hasPassed || _time.GetElapsedTime(start) >= _settings.StartPeriod) && ++Failures >= _settings.Retries)
                {
                    Become("unhealthy", _unhealthy);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped with the container.
        }
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>Waits for the next regular probe, and runs the extra ones that fit in before it.</summary>
    private async Task PauseAsync(TimeSpan length, long start)
    {
        var (began, left) = (_time.GetTimestamp(), length);
        while (_settings.ProbesEarly && !Healthy.IsCompleted)
        {
            var pause = Longer(Longer(s_shortestPause, _extraTook), _time.GetElapsedTime(start) / AgePerPause);
            if (pause + _extraTook >= left)
            {
                break;
            }

            await Task.Delay(pause, _time, _stopping);
            var probed = _time.GetTimestamp();
            if (await SucceedsAsync(isExtra: true))
            {
                Pass();
            }

            _extraTook = _time.GetElapsedTime(probed);
            left = Longer(length - _time.GetElapsedTime(began), TimeSpan.Zero);
        }

        await Task.Delay(left, _time, _stopping);
    }

    private void Pass()
    {
        if (!Healthy.IsCompleted && Unhealthy.IsCompleted)
        {
            _unhealthy = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        Failures = 0;
        Become("healthy", _healthy);
    }

    private void Become(string status, TaskCompletionSource first)
    {
        if (_status != status)
        {
            _status = status;
            _changed(status);
        }

        first.TrySetResult();
    }

    private async Task<bool> SucceedsAsync(bool isExtra)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping);
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        using var registration = timeout.Token.Register(limit.Cancel);
        var start = _time.GetUtcNow();
        (int ExitCode, string Output) result;
        try
        {
            result = await _probe(_settings.Command, () => timeout.CancelAfter(_settings.Timeout), limit.Token);
        }
        catch (OperationCanceledException) when (!_stopping.IsCancellationRequested)
        {
            result = (-1, timeout.IsCancellationRequested ? "" : "timed out starting health check");
        }
        catch (Exception e) when (e is IOException or ContainerException)
        {
            result = (-1, e.Message);
        }

        _stopping.ThrowIfCancellationRequested();
        if (isExtra && result.ExitCode != 0)
        {
            return false;
        }

        if (result.ExitCode == -1 && timeout.IsCancellationRequested)
        {
            var limitText = DurationText.Format(_settings.Timeout.Ticks * 100);
            result.Output = $"Health check exceeded timeout ({limitText}){(result.Output.Length > 0 ? ": " : "")}{result.Output}";
        }

        _probes = [.. _probes.TakeLast(KeptProbes - 1), new HealthProbe(start, _time.GetUtcNow(), result.ExitCode, result.Output)];
        return result.ExitCode == 0;
    }
}
