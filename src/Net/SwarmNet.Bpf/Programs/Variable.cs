namespace SwarmNet.Bpf.Programs;

/// <summary>A variable in a register. It has no address, and costs no instruction to read.</summary>
public sealed class Variable : Value
{
    internal Variable(BpfRegister name) => Name = name;

    internal BpfRegister Name { get; }
}
