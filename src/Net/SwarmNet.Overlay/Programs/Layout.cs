namespace SwarmNet.Overlay.Programs;

/// <summary>A structure at an address: on the stack, in a map or in a packet. A derived class names its fields.</summary>
internal abstract class Layout(Value address)
{
    public Value Address => address;

    /// <summary>For the result of a lookup: the map has the key.</summary>
    public Condition Exists => address != 0;

    protected Field U8(int offset) => new(address + offset, 1);

    protected Field U16(int offset) => new(address + offset, 2);

    protected Field U32(int offset) => new(address + offset, 4);

    protected Field U64(int offset) => new(address + offset, 8);

    protected Field BigEndian16(int offset) => new(address + offset, 2, isBigEndian: true);

    protected Field BigEndian32(int offset) => new(address + offset, 4, isBigEndian: true);
}
