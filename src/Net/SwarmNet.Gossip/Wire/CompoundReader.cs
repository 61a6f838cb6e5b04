using System.Buffers.Binary;

namespace SwarmNet.Gossip.Wire;

/// <summary>The messages of a compound. One that is cut off ends it.</summary>
internal ref struct CompoundReader
{
    private ReadOnlySpan<byte> _lengths;
    private ReadOnlySpan<byte> _messages;

    public CompoundReader(ReadOnlySpan<byte> compound)
    {
        if (compound is [_, var count, .. var rest] && rest.Length >= 2 * count)
        {
            _lengths = rest[..(2 * count)];
            _messages = rest[(2 * count)..];
        }
    }

    public bool TryRead(out ReadOnlySpan<byte> message)
    {
        message = default;
        if (!BinaryPrimitives.TryReadUInt16BigEndian(_lengths, out var length) || length > _messages.Length)
        {
            return false;
        }

        message = _messages[..length];
        _messages = _messages[length..];
        _lengths = _lengths[2..];
        return true;
    }
}
