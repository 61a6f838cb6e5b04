namespace SwarmNet.Bpf.Programs;

/// <summary>A variable, or a member of a header, a map's value or the context: memory that a program reads and assigns.</summary>
/// <param name="address">Where it is.</param>
/// <param name="length">1, 2, 4 or 8 bytes.</param>
/// <param name="isBigEndian">It is in network byte order, which reading and assigning convert.</param>
public sealed class Field(Value address, int length, bool isBigEndian = false) : Value
{
    /// <summary>Where it is.</summary>
    public Value Address => address;

    /// <summary>In bytes.</summary>
    public int Length { get; } = length is 1 or 2 or 4 or 8
        ? length
        : throw new ArgumentOutOfRangeException(nameof(length), length, "A field has 1, 2, 4 or 8 bytes.");

    /// <summary>Whether reading and assigning convert its byte order.</summary>
    public bool IsBigEndian => isBigEndian;

    /// <summary>Whether it was declared by Let, and so has the sign of what was last assigned to it.</summary>
    internal bool IsVariable { get; init; }

    /// <summary>The same bytes without conversion, as checksums take them.</summary>
    public Field Raw => new(address, Length);

    /// <summary>The same bytes as a number in network byte order.</summary>
    public Field BigEndian => new(address, Length, isBigEndian: true);
}
