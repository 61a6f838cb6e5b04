using System.Buffers.Binary;

namespace SwarmNet.Portable;

/// <summary>
/// Reads the output of <c>exec</c> or <c>attach</c> from a daemon that marks its end, because a connection that closes proves nothing.
/// Docker's stream then comes in chunks, each after its length in four big-endian bytes, and the length 0 is the end.
/// </summary>
/// <param name="connection">The upgraded connection, which stays the caller's.</param>
internal sealed class MarkedStream(Stream connection) : Stream
{
    /// <summary>A client asks for the mark with this header, and a daemon that will send it repeats the header.</summary>
    public const string Header = "Swarmnet-Mark-End";

    public const int LengthBytes = sizeof(uint);

    private readonly byte[] _length = new byte[LengthBytes];
    private long _left;
    private bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    private bool NeedsLength => _left == 0 && !_hasEnded;

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="BrokenStreamException">The connection closed or failed before the mark.</exception>
    public override int Read(Span<byte> buffer)
    {
        try
        {
            if (NeedsLength)
            {
                connection.ReadExactly(_length);
                BeginChunk();
            }

            return _hasEnded || buffer.IsEmpty ? 0 : Count(connection.Read(buffer[..Fit(buffer.Length)]));
        }
        catch (IOException error)
        {
            throw new BrokenStreamException(error);
        }
    }

    /// <exception cref="BrokenStreamException">The connection closed or failed before the mark.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (NeedsLength)
            {
                await connection.ReadExactlyAsync(_length, cancellationToken);
                BeginChunk();
            }

            return _hasEnded || buffer.IsEmpty ? 0 : Count(await connection.ReadAsync(buffer[..Fit(buffer.Length)], cancellationToken));
        }
        catch (IOException error)
        {
            throw new BrokenStreamException(error);
        }
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private void BeginChunk()
    {
        _left = BinaryPrimitives.ReadUInt32BigEndian(_length);
        _hasEnded = _left == 0;
    }

    private int Fit(int room) => (int)Math.Min(room, _left);

    private int Count(int read)
    {
        _left -= read;
        return read > 0 ? read : throw new EndOfStreamException();
    }
}
