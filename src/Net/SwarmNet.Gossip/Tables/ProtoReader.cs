namespace SwarmNet.Gossip.Tables;

/// <summary>The fields of a protobuf message, in place.</summary>
internal ref struct ProtoReader(ReadOnlySpan<byte> message)
{
    private const int MaxFields = 500_000;

    private ReadOnlySpan<byte> _rest = message;
    private int _count;

    public ulong Field { get; private set; }

    /// <summary>0 unless the field is a varint.</summary>
    public ulong Number { get; private set; }

    /// <summary>Empty if it is one.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    /// <summary>All was read, and nothing was wrong.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>Goes to the next value of a repeated field.</summary>
    public bool Next(ulong field)
    {
        while (Next())
        {
            if (Field == field)
            {
                return true;
            }
        }

        return false;
    }

    public bool Next()
    {
        var rest = _rest;
        ulong number = 0, length = 0;

        // The wire types: varint, 64 bits, length-delimited, 32 bits. The others are groups, which nobody here sends.
        var isKnown = TryVarint(ref rest, out var tag) && (tag & 7) switch
        {
            0 => TryVarint(ref rest, out number),
            1 => (length = 8) > 0,
            2 => TryVarint(ref rest, out length),
            5 => (length = 4) > 0,
            _ => false,
        };
        if (!isKnown || length > (ulong)rest.Length || ++_count > MaxFields)
        {
            return false;
        }

        (Field, Number) = (tag >> 3, number);
        Bytes = rest[..(int)length];
        _rest = rest[(int)length..];
        return true;
    }

    private static bool TryVarint(scoped ref ReadOnlySpan<byte> source, out ulong value)
    {
        value = 0;
        for (var i = 0; i < source.Length && i < 10; i++)
        {
            value |= (ulong)(source[i] & 0x7F) << (7 * i);
            if (source[i] < 0x80)
            {
                source = source[(i + 1)..];
                return true;
            }
        }

        return false;
    }
}
