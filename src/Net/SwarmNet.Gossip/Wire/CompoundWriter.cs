using System.Buffers.Binary;

namespace SwarmNet.Gossip.Wire;

/// <summary>Joins messages: <c>07, u8 count, count × u16 length, messages</c>.</summary>
/// <param name="buffer"><see cref="ScratchBytes"/> longer than the compound may become.</param>
internal ref struct CompoundWriter(Span<byte> buffer) : IMessageSink
{
    /// <summary>The longest header.</summary>
    public const int ScratchBytes = 2 + (2 * byte.MaxValue);

    /// <summary>Of a compound with one message.</summary>
    public const int OverheadBytes = 4;

    private readonly Span<byte> _buffer = buffer;
    private int _end = ScratchBytes;
    private int _count;

    public bool TryAdd(scoped ReadOnlySpan<byte> message)
    {
        if (_count == byte.MaxValue || _end + message.Length + (2 * _count) + OverheadBytes > _buffer.Length)
        {
            return false;
        }

        BinaryPrimitives.WriteUInt16BigEndian(_buffer[(2 * ++_count)..], (ushort)message.Length);
        message.CopyTo(_buffer[_end..]);
        _end += message.Length;
        return true;
    }

    /// <summary>Once. A single message stands alone.</summary>
    public readonly ReadOnlySpan<byte> Finish()
    {
        var header = _count < 2 ? 0 : 2 + (2 * _count);
        (_buffer[0], _buffer[1]) = ((byte)MessageType.Compound, (byte)_count);
        _buffer[..header].CopyTo(_buffer[(ScratchBytes - header)..]);
        return _buffer[(ScratchBytes - header).._end];
    }
}
