namespace SwarmNet.Raft;

/// <summary>What a state machine writes its state to. Closing it does nothing.</summary>
internal sealed class SnapshotOutput(SnapshotWriter writer) : OneWayStream
{
    private RaftException? _failure;

    public override bool CanWrite => true;

    /// <summary>Lets <paramref name="writeTo"/> write. A failure of the disk comes out as it is, also when that wraps or swallows it.</summary>
    public void Fill(Action<Stream> writeTo)
    {
        try
        {
            writeTo(this);
        }
        catch when (_failure is not null)
        {
            // Thrown below.
        }

        ThrowIfFailed();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        ThrowIfFailed();
        try
        {
            writer.Append(buffer);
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
