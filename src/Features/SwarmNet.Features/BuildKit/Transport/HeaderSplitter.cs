using System.Buffers;
using System.Buffers.Binary;

namespace SwarmNet.Features.BuildKit.Transport;

/// <summary>
/// Restores repeated header fields in what <see cref="HttpClient"/> writes to an HTTP/2 connection. That client joins their values with
/// commas, and BuildKit then reads one wrong path or method. So the caller joins them with <see cref="Separator"/> instead, and this
/// splits them. It relies on the client writing each value as a plain literal (RFC 7541, section 6.2.2). Pure.
/// </summary>
internal sealed class HeaderSplitter
{
    /// <summary>No value has it, because gRPC allows only printable ASCII.</summary>
    public const char Separator = '\x1f';

    private const int PrefaceBytes = 24;
    private const int FrameHeadBytes = 9;
    private const int MaxFrameBytes = 16_384;
    private const byte Headers = 1;
    private const byte Continuation = 9;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;

    private readonly ArrayBufferWriter<byte> _frame = new();
    private readonly ArrayBufferWriter<byte> _block = new();
    private readonly ArrayBufferWriter<byte> _output = new();
    private int _passing = PrefaceBytes;
    private byte _blockFlags;

    /// <summary>Takes the next bytes of the connection, and returns those that can be sent. They are valid until the next call.</summary>
    public ReadOnlyMemory<byte> Push(ReadOnlySpan<byte> bytes)
    {
        _output.ResetWrittenCount();
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, _passing > 0 ? _passing : MissingBytes());
            if (_passing > 0)
            {
                _output.Write(bytes[..count]);
                _passing -= count;
            }
            else
            {
                _frame.Write(bytes[..count]);
                TakeFrame();
            }

            bytes = bytes[count..];
        }

        return _output.WrittenMemory;
    }

    private static int LengthOf(ReadOnlySpan<byte> head) => (int)(BinaryPrimitives.ReadUInt32BigEndian(head) >> 8);

    /// <summary>An integer with a prefix of so many bits (RFC 7541, section 5.1).</summary>
    private static int ReadInteger(ReadOnlySpan<byte> block, ref int at, int bits)
    {
        var full = (1 << bits) - 1;
        var value = block[at++] & full;
        for (var (shift, hasMore) = (0, value == full); hasMore; shift += 7)
        {
            value += (block[at] & 0x7f) << shift;
            hasMore = block[at++] >= 0x80;
        }

        return value;
    }

    private static ReadOnlySpan<byte> ReadText(ReadOnlySpan<byte> block, ref int at)
    {
        if (block[at] >= 0x80)
        {
            throw new InvalidOperationException("The HTTP client has compressed a header field.");
        }

        var length = ReadInteger(block, ref at, 7);
        at += length;
        return block[(at - length)..at];
    }

    private static void WriteText(ArrayBufferWriter<byte> block, ReadOnlySpan<byte> text)
    {
        block.Write([(byte)Math.Min(text.Length, 0x7f)]);
        for (var rest = text.Length - 0x7f; rest >= 0; rest = rest < 0x80 ? -1 : rest >> 7)
        {
            block.Write([(byte)(rest < 0x80 ? rest : rest | 0x80)]);
        }

        block.Write(text);
    }

    private static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> block)
    {
        var split = new ArrayBufferWriter<byte>();
        for (var at = 0; at < block.Length;)
        {
            var start = at;
            if (block[at] >= 0x80)
            {
                ReadInteger(block, ref at, 7);
                split.Write(block[start..at]);
                continue;
            }

            if (block[at] >= 0x20)
            {
                throw new InvalidOperationException("The HTTP client has used its table of header fields.");
            }

            if (ReadInteger(block, ref at, 4) == 0)
            {
                ReadText(block, ref at);
            }

            var name = block[start..at];
            var values = ReadText(block, ref at);
            foreach (var value in values.Split((byte)Separator))
            {
                split.Write(name);
                WriteText(split, values[value]);
            }
        }

        return split.WrittenSpan;
    }

    private int MissingBytes() =>
        FrameHeadBytes + (_frame.WrittenCount < FrameHeadBytes ? 0 : LengthOf(_frame.WrittenSpan)) - _frame.WrittenCount;

    /// <summary>Passes any other frame on as soon as its head is there, and collects those of a header block.</summary>
    private void TakeFrame()
    {
        var frame = _frame.WrittenSpan;
        if (frame.Length < FrameHeadBytes)
        {
            return;
        }

        var (type, flags) = (frame[3], frame[4]);
        if (type is not (Headers or Continuation))
        {
            _output.Write(frame);
            _passing = LengthOf(frame);
            _frame.ResetWrittenCount();
            return;
        }

        if (MissingBytes() > 0)
        {
            return;
        }

        _blockFlags = type == Headers ? (byte)(flags & EndStream) : _blockFlags;
        _block.Write(frame[FrameHeadBytes..]);
        if ((flags & EndHeaders) != 0)
        {
            WriteBlock(Split(_block.WrittenSpan), streamId: frame[5..FrameHeadBytes]);
            _block.ResetWrittenCount();
        }

        _frame.ResetWrittenCount();
    }

    private void WriteBlock(ReadOnlySpan<byte> block, ReadOnlySpan<byte> streamId)
    {
        var (type, flags) = (Headers, _blockFlags);
        do
        {
            var length = Math.Min(block.Length, MaxFrameBytes);
            _output.Write<byte>([0, (byte)(length >> 8), (byte)length, type, (byte)(length == block.Length ? flags | EndHeaders : flags)]);
            _output.Write(streamId);
            _output.Write(block[..length]);
            block = block[length..];
            (type, flags) = (Continuation, 0);
        }
        while (!block.IsEmpty);
    }
}
