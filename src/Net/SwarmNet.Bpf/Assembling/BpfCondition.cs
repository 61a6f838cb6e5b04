namespace SwarmNet.Bpf;

/// <summary>Comparison of a register with an operand, without sign unless it says so (RFC 9669 §4.3).</summary>
public enum BpfCondition
{
    /// <summary>==</summary>
    Equal = 0x10,

    /// <summary>&gt;</summary>
    Greater = 0x20,

    /// <summary>&gt;=</summary>
    GreaterOrEqual = 0x30,

    /// <summary>They have a set bit in common.</summary>
    AnyBit = 0x40,

    /// <summary>!=</summary>
    NotEqual = 0x50,

    /// <summary>&gt; with sign.</summary>
    SignedGreater = 0x60,

    /// <summary>&gt;= with sign.</summary>
    SignedGreaterOrEqual = 0x70,

    /// <summary>&lt;</summary>
    Less = 0xa0,

    /// <summary>&lt;=</summary>
    LessOrEqual = 0xb0,

    /// <summary>&lt; with sign.</summary>
    SignedLess = 0xc0,

    /// <summary>&lt;= with sign.</summary>
    SignedLessOrEqual = 0xd0,
}
