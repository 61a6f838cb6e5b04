using System.Buffers;
using System.Buffers.Binary;

namespace SwarmNet.Raft;

/// <summary>
/// Takes messages out of received bytes. One without entries allocates nothing. A small one takes its bytes and entries from arrays that it
/// shares with its neighbours in the log; a larger one gets arrays of its own. No part of an array is used twice.
/// </summary>
internal sealed class FrameReader
{
    private const int SmallBytes = 256;
    private const int SharedBytes = 4096;
    private const int SharedEntries = 64;

    private readonly byte[] _fixed = new byte[RaftMessageCodec.FixedBytes];
    private Memory<byte> _spareBytes;
    private Memory<LogEntry> _spareEntries;

    /// <summary>Takes the first whole frame off <paramref name="source"/>.</summary>
    public FrameStatus TryRead(ref ReadOnlySequence<byte> source, out RaftMessage message)
    {
        message = default;
        if (source.Length < Frame.HeaderBytes)
        {
            return FrameStatus.Incomplete;
        }

        Span<byte> header = stackalloc byte[Frame.HeaderBytes];
        source.Slice(0, Frame.HeaderBytes).CopyTo(header);
        int length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < RaftMessageCodec.FixedBytes or > Frame.MaxMessageBytes)
        {
            return FrameStatus.Malformed;
        }

        if (source.Length - Frame.HeaderBytes < length)
        {
            return FrameStatus.Incomplete;
        }

        ReadOnlySequence<byte> body = source.Slice(Frame.HeaderBytes + _fixed.Length, length - _fixed.Length);
        bool isSmall = body.Length is > 0 and <= SmallBytes;
        Memory<byte> own = isSmall ? TakeSpare((int)body.Length)
            : body.IsEmpty ? default : GC.AllocateUninitializedArray<byte>((int)body.Length);
        source.Slice(Frame.HeaderBytes, _fixed.Length).CopyTo(_fixed);
        body.CopyTo(own.Span);
        source = source.Slice(Frame.HeaderBytes + length);
        if (!RaftMessageCodec.TryParse(_fixed, own, isSmall ? _spareEntries : default, out message))
        {
            return FrameStatus.Malformed;
        }

        if (isSmall && message.Entries.Length <= _spareEntries.Length)
        {
            _spareEntries = _spareEntries[message.Entries.Length..];
        }

        return FrameStatus.Message;
    }

    private Memory<byte> TakeSpare(int bytes)
    {
        if (_spareEntries.IsEmpty)
        {
            _spareEntries = new LogEntry[SharedEntries];
        }

        Memory<byte> spare = bytes <= _spareBytes.Length ? _spareBytes : GC.AllocateUninitializedArray<byte>(SharedBytes);
        _spareBytes = spare[bytes..];
        return spare[..bytes];
    }
}
