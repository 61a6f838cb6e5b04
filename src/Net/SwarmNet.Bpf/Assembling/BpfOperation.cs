namespace SwarmNet.Bpf;

/// <summary>Arithmetic, without sign unless it says so (RFC 9669 §4.1).</summary>
public enum BpfOperation
{
    /// <summary>Sum.</summary>
    Add = 0x00,

    /// <summary>Difference.</summary>
    Subtract = 0x10,

    /// <summary>Product.</summary>
    Multiply = 0x20,

    /// <summary>Quotient; by 0 it is 0.</summary>
    Divide = 0x30,

    /// <summary>Bitwise or.</summary>
    Or = 0x40,

    /// <summary>Bitwise and.</summary>
    And = 0x50,

    /// <summary>Left shift.</summary>
    ShiftLeft = 0x60,

    /// <summary>Right shift.</summary>
    ShiftRight = 0x70,

    /// <summary>Remainder; by 0 it is the dividend.</summary>
    Modulo = 0x90,

    /// <summary>Bitwise exclusive or.</summary>
    Xor = 0xa0,

    /// <summary>The operand itself.</summary>
    Move = 0xb0,

    /// <summary>Right shift that repeats the sign.</summary>
    ShiftRightSigned = 0xc0,
}
