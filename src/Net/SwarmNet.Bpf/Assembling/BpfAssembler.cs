using SwarmNet.Bpf.Programs;
using static SwarmNet.Bpf.BpfRegister;

namespace SwarmNet.Bpf;

/// <summary>
/// Writes a program, one instruction for each call, in the encoding of RFC 9669 §3 for little-endian hosts. Jumps name labels, before or behind them.
/// Whether the program makes sense is for the kernel's verifier to say. Pure; not thread-safe.
/// </summary>
public sealed class BpfAssembler
{
    // Classes, and the other bits of an opcode: linux/bpf_common.h and linux/bpf.h.
    internal const int BPF_LD = 0x00, BPF_LDX = 0x01, BPF_ST = 0x02, BPF_STX = 0x03, BPF_ALU = 0x04, BPF_JMP = 0x05, BPF_JMP32 = 0x06, BPF_ALU64 = 0x07;
    internal const int BPF_X = 0x08, BPF_MEM = 0x60, BPF_ATOMIC = 0xc0, BPF_CALL = 0x80, BPF_EXIT = 0x90, BPF_END = 0xd0, BPF_TO_BE = 0x08, BPF_FETCH = 0x01, BPF_CMPXCHG = 0xf1, BPF_PSEUDO_MAP_FD = 1;

    private readonly List<ulong> _code = [];
    private readonly Dictionary<string, int> _labels = [];
    private readonly List<(int At, string Label)> _jumps = [];
    private readonly List<BpfObject> _maps = [];
    private readonly List<(int At, string File, int Line)> _sources = [];

    internal Mistakes Mistakes { get; } = new();

    /// <summary>The maps whose descriptors stand in the code: they must be open when it is loaded.</summary>
    internal IReadOnlyList<BpfObject> Maps => _maps;

    /// <summary><c>to = from</c>.</summary>
    public BpfAssembler Move(BpfRegister to, BpfOperand from) => Compute(BpfOperation.Move, to, from);

    /// <summary><c>to = constant</c>, all 64 bits; counts as two instructions.</summary>
    public BpfAssembler Move64(BpfRegister to, ulong constant) => Emit(BPF_LD | (int)BpfSize.DoubleWord, to, immediate: (int)constant).Emit(0, immediate: (int)(constant >> 32));

    /// <summary><c>to += operand</c>.</summary>
    public BpfAssembler Add(BpfRegister to, BpfOperand operand) => Compute(BpfOperation.Add, to, operand);

    /// <summary><c>to = to OPERATION operand</c>.</summary>
    public BpfAssembler Compute(BpfOperation operation, BpfRegister to, BpfOperand operand) => Emit(BPF_ALU64 | (int)operation, to, operand);

    /// <summary>The same with the lower 32 bits; the upper ones become 0.</summary>
    public BpfAssembler Compute32(BpfOperation operation, BpfRegister to, BpfOperand operand) => Emit(BPF_ALU | (int)operation, to, operand);

    /// <summary>Turns the lower 16, 32 or 64 bits from the host's byte order into the network's, or back; the others become 0.</summary>
    public BpfAssembler ToBigEndian(BpfRegister register, int bits) => bits is 16 or 32 or 64
        ? Emit(BPF_ALU | BPF_END | BPF_TO_BE, register, immediate: bits)
        : throw new ArgumentOutOfRangeException(nameof(bits), bits, "The byte order of 16, 32 or 64 bits can be turned.");

    /// <summary><c>to = *(from + offset)</c>, extended by zeros.</summary>
    public BpfAssembler Load(BpfSize size, BpfRegister to, BpfRegister from, int offset) => Emit(BPF_LDX | BPF_MEM | (int)size, to, from, offset);

    /// <summary><c>*(to + offset) = value</c>. A context takes registers only.</summary>
    public BpfAssembler Store(BpfSize size, BpfRegister to, int offset, BpfOperand value) =>
        Emit((value.Register is null ? BPF_ST : BPF_STX) | BPF_MEM | (int)size, to, value.Register ?? R0, offset, value.Constant);

    /// <summary><c>*(to + offset) += value</c> atomically, 32 or 64 bits. With <paramref name="fetch"/> (Linux 5.12) <paramref name="value"/> becomes what was there.</summary>
    public BpfAssembler AtomicAdd(BpfSize size, BpfRegister to, int offset, BpfRegister value, bool fetch = false) =>
        Emit(BPF_STX | BPF_ATOMIC | (int)size, to, value, offset, fetch ? BPF_FETCH : 0);

    /// <summary>Atomically, 32 or 64 bits: <c>*(to + offset) = value</c> if it equals R0; R0 becomes what was there (Linux 5.12).</summary>
    public BpfAssembler CompareExchange(BpfSize size, BpfRegister to, int offset, BpfRegister value) => Emit(BPF_STX | BPF_ATOMIC | (int)size, to, value, offset, BPF_CMPXCHG);

    /// <summary>Makes a register the map or ring buffer, for a helper; counts as two instructions.</summary>
    public BpfAssembler LoadMap(BpfRegister to, BpfObject map)
    {
        _maps.Add(map);
        return Emit(BPF_LD | (int)BpfSize.DoubleWord, to, (BpfRegister)BPF_PSEUDO_MAP_FD, immediate: map.Descriptor.Number).Emit(0);
    }

    /// <summary><c>to = R10 + offset</c>: the address of something on the stack, whose offsets are negative.</summary>
    public BpfAssembler StackAddress(BpfRegister to, int offset) => Move(to, R10).Add(to, offset);

    /// <summary>R0 = the address of the value whose key is on the stack at <paramref name="keyOffset"/>, or 0. A call: R1 to R5 are lost.</summary>
    public BpfAssembler Lookup(BpfObject map, int keyOffset) => LoadMap(R1, map).StackAddress(R2, keyOffset).Call(BpfHelper.MapLookupElem);

    /// <summary>Makes or replaces the entry whose key and value are on the stack; R0 = 0 or −errno. A call: R1 to R5 are lost.</summary>
    public BpfAssembler Update(BpfObject map, int keyOffset, int valueOffset) =>
        LoadMap(R1, map).StackAddress(R2, keyOffset).StackAddress(R3, valueOffset).Move(R4, 0).Call(BpfHelper.MapUpdateElem);

    /// <summary>R0 = helper(R1 … R5).</summary>
    public BpfAssembler Call(BpfHelper helper) => Emit(BPF_JMP | BPF_CALL, immediate: (int)helper);

    /// <summary>Names the next instruction.</summary>
    /// <exception cref="ArgumentException">The name is taken.</exception>
    public BpfAssembler Label(string name) => _labels.TryAdd(name, _code.Count) ? this : throw new ArgumentException($"The label \"{name}\" is there twice.", nameof(name));

    /// <summary>Goes on at the label.</summary>
    public BpfAssembler Jump(string label) => Aim(label).Emit(BPF_JMP);

    /// <summary>Goes on at the label when the condition holds.</summary>
    public BpfAssembler JumpIf(BpfRegister register, BpfCondition condition, BpfOperand operand, string label) => Aim(label).Emit(BPF_JMP | (int)condition, register, operand);

    /// <summary>The same, comparing the lower 32 bits.</summary>
    public BpfAssembler JumpIf32(BpfRegister register, BpfCondition condition, BpfOperand operand, string label) => Aim(label).Emit(BPF_JMP32 | (int)condition, register, operand);

    /// <summary>Goes on at the label when the register is 0, as after a lookup that found nothing.</summary>
    public BpfAssembler JumpIfZero(BpfRegister register, string label) => JumpIf(register, BpfCondition.Equal, 0, label);

    /// <summary>Ends the program with this result.</summary>
    public BpfAssembler Return(BpfOperand result) => (result.Register == R0 ? this : Move(R0, result)).Emit(BPF_JMP | BPF_EXIT);

    /// <summary>Any instruction, as the fields of <c>struct bpf_insn</c>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A field does not fit.</exception>
    public BpfAssembler Emit(int opcode, BpfRegister destination = R0, BpfRegister source = R0, int offset = 0, int immediate = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)opcode, byte.MaxValue, nameof(opcode));
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)destination, (uint)R10, nameof(destination));
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)source, (uint)R10, nameof(source));
        ArgumentOutOfRangeException.ThrowIfLessThan(offset, short.MinValue);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(offset, short.MaxValue);
        _code.Add((uint)opcode | ((uint)destination << 8) | ((uint)source << 12) | ((ulong)(ushort)offset << 16) | ((ulong)(uint)immediate << 32));
        return this;
    }

    /// <summary>The instructions, 8 bytes each, with their jumps filled in.</summary>
    /// <exception cref="InvalidOperationException">A jump's label is missing, or more than 32,767 instructions away.</exception>
    public ulong[] ToArray()
    {
        ulong[] code = [.. _code];
        foreach ((int at, string label) in _jumps)
        {
            int distance = _labels.TryGetValue(label, out int target)
                ? target - at - 1
                : throw new InvalidOperationException($"Instruction {at} jumps to the label \"{label}\", which is nowhere.");
            code[at] |= distance == (short)distance
                ? (ulong)(ushort)distance << 16
                : throw new InvalidOperationException($"The label \"{label}\" is {distance} instructions from the jump at {at}; a jump reaches {short.MaxValue}.");
        }

        return code;
    }

    /// <summary>The last label at or before an instruction; null = none.</summary>
    internal string? LabelBefore(int instruction) => _labels.Where(label => label.Value <= instruction).OrderBy(static label => label.Value).LastOrDefault().Key;

    /// <summary>The instructions that follow come from this line of C#.</summary>
    internal void NoteSource(string file, int line) => _sources.Add((_code.Count, file, line));

    /// <summary>The line of C# that an instruction comes from, such as <c>Program.cs:line 7</c>; null for register code.</summary>
    internal string? SourceOf(int instruction) => _sources.FindLast(source => source.At <= instruction) is (_, { } file, var line)
        ? Mistakes.Place(file, line)
        : null;

    private BpfAssembler Aim(string label)
    {
        _jumps.Add((_code.Count, label));
        return this;
    }

    private BpfAssembler Emit(int opcode, BpfRegister destination, BpfOperand operand) =>
        Emit(opcode | (operand.Register is null ? 0 : BPF_X), destination, operand.Register ?? R0, 0, operand.Constant);
}
