namespace SwarmNet.Overlay.Programs;

/// <summary>A variable, or a member of a header, a map's value or the context: memory that a program reads and assigns.</summary>
/// <param name="address">Where it is.</param>
/// <param name="length">1, 2, 4 or 8 bytes.</param>
/// <param name="isBigEndian">It is in network byte order, which reading and assigning convert.</param>
internal sealed class Field(Value address, int length, bool isBigEndian = false) : Value
{
    public Value Address => address;

    public int Length => length;

    public bool IsBigEndian => isBigEndian;

    /// <summary>The same bytes without conversion, as checksums take them.</summary>
    public Field Raw => new(address, length);
}
