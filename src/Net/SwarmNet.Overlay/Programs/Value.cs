using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Programs;

/// <summary>
/// An unsigned 64-bit expression or a pointer in a BPF program. It is only a description: the program computes it anew wherever a
/// statement of <see cref="ProgramWriter"/> uses it.
/// </summary>
internal abstract class Value
{
    public static implicit operator Value(long number) => new Constant(number);

    public static implicit operator Value(BpfObject map) => new Map(map);

    public static Value operator +(Value left, Value right) =>
        (left, right) is (Binary { Operation: BpfOperation.Add, Right: Constant first } sum, Constant second)
            ? sum.Left + (first.Number + second.Number)
            : new Binary(BpfOperation.Add, left, right);

    public static Value operator -(Value left, Value right) => new Binary(BpfOperation.Subtract, left, right);

    public static Value operator *(Value left, Value right) => new Binary(BpfOperation.Multiply, left, right);

    public static Value operator /(Value left, Value right) => new Binary(BpfOperation.Divide, left, right);

    public static Value operator &(Value left, Value right) => new Binary(BpfOperation.And, left, right);

    public static Value operator |(Value left, Value right) => new Binary(BpfOperation.Or, left, right);

    public static Value operator ^(Value left, Value right) => new Binary(BpfOperation.Xor, left, right);

    public static Value operator <<(Value left, int bits) => new Binary(BpfOperation.ShiftLeft, left, bits);

    public static Value operator >>(Value left, int bits) => new Binary(BpfOperation.ShiftRight, left, bits);

    public static Condition operator ==(Value left, Value right) => new Condition.Comparison(BpfCondition.Equal, left, right);

    public static Condition operator !=(Value left, Value right) => !(left == right);

    public static Condition operator <(Value left, Value right) => new Condition.Comparison(BpfCondition.Less, left, right);

    public static Condition operator >(Value left, Value right) => new Condition.Comparison(BpfCondition.Greater, left, right);

    public static Condition operator <=(Value left, Value right) => !(left > right);

    public static Condition operator >=(Value left, Value right) => !(left < right);

    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    public override int GetHashCode() => base.GetHashCode();

    public sealed class Constant(long number) : Value
    {
        public long Number => number;
    }

    public sealed class Register(BpfRegister name) : Value
    {
        public BpfRegister Name => name;
    }

    public sealed class Map(BpfObject target) : Value
    {
        public BpfObject Target => target;
    }

    public sealed class Binary(BpfOperation operation, Value left, Value right) : Value
    {
        public BpfOperation Operation => operation;

        public Value Left => left;

        public Value Right => right;
    }

    /// <summary>The result of a helper. It must be the leftmost part of its expression, because a call destroys partial results.</summary>
    public sealed class Call(BpfHelper helper, params Value[] arguments) : Value
    {
        public BpfHelper Helper => helper;

        public Value[] Arguments => arguments;
    }
}
