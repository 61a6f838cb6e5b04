namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Raises topics that may have thousands of followers. A few streams wake at once, and the others once for all changes within
/// <see cref="MaxDelay"/>. Thread-safe.
/// </summary>
internal sealed class PacedTopics(NodeSignals signals, TimeProvider time)
{
    /// <summary>So many streams wake at once: those whose tasks have changed last, because such a task may be about to start.</summary>
    public const int PromptStreams = 16;

    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);

    // Set exactly while topics wait.
    private ITimer? _timer;

    public void Raise(string topic)
    {
        var followers = signals.RaiseLatest(topic, PromptStreams);
        if (followers <= PromptStreams)
        {
            return;
        }

        lock (_lock)
        {
            _waiting.Add(topic);
            _timer ??= time.CreateTimer(_ => RaiseWaiting(), null, MaxDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private void RaiseWaiting()
    {
        lock (_lock)
        {
            foreach (var topic in _waiting)
            {
                signals.RaiseTopic(topic);
            }

            _waiting.Clear();
            _timer?.Dispose();
            _timer = null;
        }
    }
}
