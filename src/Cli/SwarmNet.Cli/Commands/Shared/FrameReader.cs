using System.Buffers.Binary;
using System.Text;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands;

/// <summary>Reads the frames of a <see cref="LogStream"/>, many with one read.</summary>
/// <param name="body">The frames.</param>
/// <param name="caughtUp">Called when all frames that have arrived were returned, before a read, the end or an error.</param>
internal sealed class FrameReader(Stream body, Action caughtUp)
{
    private const int HeaderBytes = 8;
    private const byte ErrorStream = 2;
    private const byte DaemonsError = 3;

    private byte[] _buffer = new byte[80 << 10];
    private int _start;
    private int _end;

    /// <summary>False at the end. The frame is valid until the next call.</summary>
    /// <exception cref="EndOfStreamException">The body ends within a frame.</exception>
    public bool TryRead(out bool isError, out ReadOnlyMemory<byte> frame)
    {
        (isError, frame) = (false, default);
        if (!TryFill(HeaderBytes))
        {
            return false;
        }

        var (stream, length) = (_buffer[_start], checked((int)BinaryPrimitives.ReadUInt32BigEndian(_buffer.AsSpan(_start + 4))));
        TryFill(HeaderBytes + length);
        (isError, frame) = (stream == ErrorStream, _buffer.AsMemory(_start + HeaderBytes, length));
        _start += HeaderBytes + length;
        if (stream == DaemonsError)
        {
            caughtUp();
            throw new CliException($"error from daemon in stream: {Encoding.UTF8.GetString(frame.Span).TrimEnd()}");
        }

        return true;
    }

    /// <summary>False if the body has ended with nothing left.</summary>
    private bool TryFill(int count)
    {
        var held = _end - _start;
        if (held >= count)
        {
            return true;
        }

        caughtUp();
        var next = count > _buffer.Length ? new byte[count] : _buffer;
        _buffer.AsSpan(_start, held).CopyTo(next);
        (_buffer, _start) = (next, 0);
        _end = held + body.ReadAtLeast(_buffer.AsSpan(held), count - held, throwOnEndOfStream: false);
        return _end >= count || (_end > 0 ? throw new EndOfStreamException() : false);
    }
}
