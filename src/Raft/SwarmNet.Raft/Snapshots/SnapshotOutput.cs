namespace SwarmNet.Raft;

/// <summary>What a state machine writes its state to. Closing it does nothing.</summary>
/// <param name="append">Takes the bytes.</param>
/// <param name="writtenLate">Called for bytes that come after <see cref="Fill"/> has returned: the snapshot is incomplete.</param>
internal sealed class SnapshotOutput(Action<ReadOnlySpan<byte>> append, Action<RaftException> writtenLate) : OneWayStream
{
    private readonly Lock _gate = new();
    private bool _isFilled;
    private RaftException? _failure;

    public override bool CanWrite => true;

    /// <summary>Lets <paramref name="writeTo"/> write. A failure of the disk comes out as it is, also when that wraps or swallows it.</summary>
    public void Fill(Action<Stream> writeTo)
    {
        try
        {
            CallbackScope.RunToEnd(() => writeTo(this));
        }
        catch when (_failure is not null)
        {
            // Thrown below.
        }
        finally
        {
            lock (_gate)
            {
                _isFilled = true;
            }
        }

        ThrowIfFailed();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_gate)
        {
            if (!_isFilled)
            {
                Append(buffer);
                return;
            }
        }

        if (!buffer.IsEmpty)
        {
            RaftException late = new(
                "The state machine wrote to a snapshot after the action of CaptureSnapshot had returned. Wait there for what it starts.");
            writtenLate(late);
            throw late;
        }
    }

    private void Append(ReadOnlySpan<byte> buffer)
    {
        ThrowIfFailed();
        try
        {
            append(buffer);
        }
        catch (RaftException exception)
        {
            _failure = exception;
            throw;
        }
    }

    private void ThrowIfFailed()
    {
        if (_failure is not null)
        {
            throw _failure;
        }
    }
}
