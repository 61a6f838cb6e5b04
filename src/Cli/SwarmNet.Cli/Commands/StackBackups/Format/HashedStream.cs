using System.IO.Hashing;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>A buffered stream to read or to write that knows the checksum of all that has passed. It leaves the inner one open.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "CA2213", Justification = "After a failure, the buffer must not be flushed.")]
internal sealed class HashedStream(Stream inner) : Stream
{
    private readonly BufferedStream _buffered = new(inner, 64 << 10);
    private volatile bool _isWriting;

    /// <summary>Whether a write has not returned yet. Any thread may ask.</summary>
    public bool IsWriting => _isWriting;

    public XxHash128 Hash { get; } = new();

    public long Count { get; private set; }

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => Count; set => throw new NotSupportedException(); }

    public override int Read(Span<byte> buffer) => Passed(buffer[.._buffered.Read(buffer)]);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _isWriting = true;
        _buffered.Write(buffer[..Passed(buffer)]);
        _isWriting = false;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => _buffered.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private int Passed(ReadOnlySpan<byte> bytes)
    {
        Hash.Append(bytes);
        Count += bytes.Length;
        return bytes.Length;
    }
}
