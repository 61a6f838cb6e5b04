namespace SwarmNet.Bpf;

/// <summary>A register or a constant; both convert by themselves. In 64-bit instructions a constant is extended by its sign.</summary>
public readonly record struct BpfOperand
{
    private BpfOperand(BpfRegister? register, int constant) => (Register, Constant) = (register, constant);

    internal BpfRegister? Register { get; }

    internal int Constant { get; }

    /// <summary>What the register holds.</summary>
    public static implicit operator BpfOperand(BpfRegister register) => new(register, 0);

    /// <summary>The constant.</summary>
    public static implicit operator BpfOperand(int constant) => new(null, constant);
}
