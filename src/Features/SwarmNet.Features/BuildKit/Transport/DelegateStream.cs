namespace SwarmNet.Features.BuildKit.Transport;

/// <summary>Joins one direction for reading and one for writing to an asynchronous stream. Each write is sent at once.</summary>
/// <param name="input">What is read.</param>
/// <param name="write">Sends the bytes.</param>
/// <param name="close">Runs once, when the stream is disposed of.</param>
internal sealed class DelegateStream(Stream input, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, Action? close = null) : Stream
{
    private Action? _close = close;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static DelegateStream Join(Stream input, Stream output, Action? close = null) => new(
        input,
        async (bytes, token) =>
        {
            await output.WriteAsync(bytes, token);
            await output.FlushAsync(token);
        },
        close);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        input.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(write(buffer, cancellationToken));

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Interlocked.Exchange(ref _close, null)?.Invoke();
        base.Dispose(disposing);
    }
}
