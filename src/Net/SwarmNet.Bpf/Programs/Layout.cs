namespace SwarmNet.Bpf.Programs;

/// <summary>A structure at an address: on the stack, in a map or in a packet. A derived class names its fields.</summary>
public abstract class Layout(Value address)
{
    /// <summary>Where it is.</summary>
    public Value Address => address;

    /// <summary>For the result of a lookup: the map has the key.</summary>
    public Condition Exists => address != 0;

    /// <summary>The byte at an offset.</summary>
    protected Field U8(int offset) => new(address + offset, 1);

    /// <summary>Two bytes at an offset.</summary>
    protected Field U16(int offset) => new(address + offset, 2);

    /// <summary>Four bytes at an offset.</summary>
    protected Field U32(int offset) => new(address + offset, 4);

    /// <summary>Eight bytes at an offset.</summary>
    protected Field U64(int offset) => new(address + offset, 8);

    /// <summary>Two bytes in network byte order.</summary>
    protected Field BigEndian16(int offset) => new(address + offset, 2, isBigEndian: true);

    /// <summary>Four bytes in network byte order.</summary>
    protected Field BigEndian32(int offset) => new(address + offset, 4, isBigEndian: true);
}
