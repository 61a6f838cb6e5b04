using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Bpf.Programs;

/// <summary>
/// An unsigned 64-bit expression or a pointer in a BPF program. It is only a description: the program computes it anew wherever a
/// statement of <see cref="ProgramWriter"/> uses it.
/// </summary>
public abstract class Value
{
    private protected Value()
    {
    }

    /// <summary>The width of a signed member, or of a helper's result; 0 for a value without sign.</summary>
    internal int SignedBits { get; set; }

    internal bool ComparesSigned { get; set; }

    /// <summary>Whether a statement has computed this call or atomic operation.</summary>
    internal bool IsUsed { get; set; }

    /// <summary>An IPv4 address as it is on the wire, which is how headers and contexts have theirs.</summary>
    /// <exception cref="ArgumentException">It is an IPv6 address.</exception>
    public static Value Of(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? BitConverter.ToUInt32(address.GetAddressBytes())
        : throw new ArgumentException($"{address} does not fit into a value: use ParsedPacket.IsFrom or IsTo.", nameof(address));

    /// <summary>A constant.</summary>
    public static implicit operator Value(long number) => new Constant(number);

    /// <summary>A map, as a helper's argument.</summary>
    public static implicit operator Value(BpfObject map) => new Map(map);

    /// <summary>The sum.</summary>
    public static Value operator +(Value left, Value right) =>
        (left, right) is (Binary { Operation: BpfOperation.Add, Right: Constant first } sum, Constant second)
            ? sum.Left + (first.Number + second.Number)
            : new Binary(BpfOperation.Add, left, right);

    /// <summary>The difference.</summary>
    public static Value operator -(Value left, Value right) => new Binary(BpfOperation.Subtract, left, right);

    /// <summary>The product.</summary>
    public static Value operator *(Value left, Value right) => new Binary(BpfOperation.Multiply, left, right);

    /// <summary>The quotient; 0 if the divisor is 0.</summary>
    public static Value operator /(Value left, Value right) => new Binary(BpfOperation.Divide, left, right);

    /// <summary>The remainder; the dividend if the divisor is 0.</summary>
    public static Value operator %(Value left, Value right) => new Binary(BpfOperation.Modulo, left, right);

    /// <summary>Bitwise and.</summary>
    public static Value operator &(Value left, Value right) => new Binary(BpfOperation.And, left, right);

    /// <summary>Bitwise or.</summary>
    public static Value operator |(Value left, Value right) => new Binary(BpfOperation.Or, left, right);

    /// <summary>Bitwise exclusive or.</summary>
    public static Value operator ^(Value left, Value right) => new Binary(BpfOperation.Xor, left, right);

    /// <summary>Shifted left.</summary>
    public static Value operator <<(Value left, int bits) => new Binary(BpfOperation.ShiftLeft, left, bits);

    /// <summary>Shifted right, with zeros.</summary>
    public static Value operator >>(Value left, int bits) => new Binary(BpfOperation.ShiftRight, left, bits);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator ==(Value left, Value right) => Comparisons.Of(BpfCondition.Equal, left, right);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator !=(Value left, Value right) => !(left == right);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator <(Value left, Value right) => Comparisons.Of(BpfCondition.Less, left, right);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator >(Value left, Value right) => Comparisons.Of(BpfCondition.Greater, left, right);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator <=(Value left, Value right) => !(left > right);

    /// <summary>A comparison. See <see cref="AsSigned"/> for its sign.</summary>
    public static Condition operator >=(Value left, Value right) => !(left < right);

    /// <summary>
    /// The same bits as a signed number, for comparing. Comparisons otherwise have no sign, except that a helper's result or a struct's
    /// signed member can be <c>&lt; 0</c> or equal a negative constant. A sum, difference or product of those, of constants and of
    /// fields of one or two bytes can be <c>&lt; 0</c> too.
    /// </summary>
    public Value AsSigned()
    {
        int bits = SignedBits > 0 ? SignedBits : 8 * ((this as Field)?.Length ?? sizeof(long));
        return new Binary(BpfOperation.ShiftRightSigned, this << (64 - bits), 64 - bits) { ComparesSigned = true };
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    /// <inheritdoc/>
    public override int GetHashCode() => base.GetHashCode();

    internal sealed class Constant(long number) : Value
    {
        public long Number => number;
    }

    internal sealed class Register(BpfRegister name) : Value
    {
        public BpfRegister Name => name;
    }

    internal sealed class Map(BpfObject target) : Value
    {
        public BpfObject Target => target;
    }

    internal sealed class Binary(BpfOperation operation, Value left, Value right) : Value
    {
        public BpfOperation Operation => operation;

        public Value Left => left;

        public Value Right => right;
    }

    /// <summary>What R0 holds after so many calls.</summary>
    internal sealed class Result(int calls) : Value
    {
        public int Calls => calls;
    }

    internal sealed class Addition(Field target, Value amount) : Value
    {
        public Field Target => target;

        public Value Amount => amount;
    }

    internal sealed class Exchange(Field target, Value expected, Value replacement) : Value
    {
        public Field Target => target;

        public Value Expected => expected;

        public Value Replacement => replacement;
    }

    internal sealed class Call(BpfHelper helper, params Value[] arguments) : Value
    {
        public BpfHelper Helper => helper;

        public Value[] Arguments => arguments;
    }
}
