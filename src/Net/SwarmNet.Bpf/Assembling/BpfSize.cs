namespace SwarmNet.Bpf;

/// <summary>Width of a load or store (RFC 9669 §5).</summary>
public enum BpfSize
{
    /// <summary>32 bits.</summary>
    Word = 0x00,

    /// <summary>16 bits.</summary>
    Half = 0x08,

    /// <summary>8 bits.</summary>
    Byte = 0x10,

    /// <summary>64 bits.</summary>
    DoubleWord = 0x18,
}
