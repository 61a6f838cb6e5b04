namespace SwarmNet.Engine.Registry;

/// <summary>A token that is cancelled after a timeout, or with the caller's token.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _link;

    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        _timeout = timeout;
        _source = new CancellationTokenSource(timeout, time);
        _link = cancellationToken.Register(_source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Restarts the timeout.</summary>
    public void Extend() => _source.CancelAfter(_timeout);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
