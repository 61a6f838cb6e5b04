namespace SwarmNet.Dns;

/// <summary>What a forwarder shares with its flights, servers and sockets.</summary>
internal sealed class ForwarderContext(DnsForwarderOptions options)
{
    private readonly long _origin = options.Time.GetTimestamp();
    private readonly PendingWork _running = new();

    public DnsForwarderOptions Options => options;

    /// <summary>Guards all their state. Nothing waits under it, and no client is resumed.</summary>
    public Lock Lock { get; } = new();

    public DnsWriter Writer { get; } = new();

    /// <summary>Milliseconds.</summary>
    public double Now => options.Time.GetElapsedTime(_origin).TotalMilliseconds;

    /// <summary>Starts work outside the lock.</summary>
    public void Run(Func<Task> work)
    {
        _running.Begin();
        _ = Task.Run(async () =>
        {
            try
            {
                await work().ConfigureAwait(false);
            }
            finally
            {
                _running.End();
            }
        });
    }

    public Task DrainAsync() => _running.DrainAsync();
}
