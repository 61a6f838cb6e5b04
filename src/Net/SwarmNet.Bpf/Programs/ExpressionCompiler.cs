using static SwarmNet.Bpf.BpfRegister;

namespace SwarmNet.Bpf.Programs;

/// <summary>Turns the values and conditions of a <see cref="ProgramWriter"/> into instructions.</summary>
/// <remarks>
/// R6 holds the context, and R0 the result of the last call. The other registers hold the partial results of one statement, unless they
/// are variables. A depth is the number of those that are in use.
/// </remarks>
internal sealed class ExpressionCompiler(BpfAssembler code, string program)
{
    private const int Arguments = 5;

    // The first five are also the arguments of a helper.
    private readonly List<BpfRegister> _temporaries = [R1, R2, R3, R4, R5, R7, R8, R9];
    private int _labels;

    /// <summary>How often R0 has been overwritten.</summary>
    public int Calls { get; private set; }

    public static (Value Pointer, int Offset) Split(Value address) =>
        address is Value.Binary { Operation: BpfOperation.Add, Right: Value.Constant offset } sum
            ? (sum.Left, checked((int)offset.Number))
            : (address, 0);

    public string NewLabel() => $"block {_labels++}";

    public Variable NewVariable()
    {
        var variable = _temporaries.Count > Arguments
            ? new Variable(_temporaries[^1])
            : throw new InvalidOperationException($"{program} has more than three variables in registers: declare the others with Let.");
        _temporaries.Remove(variable.Name);
        return variable;
    }

    public void Assign(Field field, Value value)
    {
        if (field.IsVariable)
        {
            TakeSign(field, value);
        }

        (Value pointer, int offset) = Split(field.Address);
        BpfOperand source = field.IsBigEndian ? Swapped(value, field.Length) : (pointer, value) switch
        {
            // The context takes only registers.
            (Value.Register { Name: R6 }, _) => InRegister(value, 0),

            // Older verifiers remember a zero or a whole word on the stack only if it has come from a register.
            (Value.Register { Name: R10 }, Value.Constant { Number: var number }) when number == 0 || field.Length == 8 =>
                InRegister(value, 0),
            (_, Value.Constant constant) when field.Length < 8 => (BpfOperand)unchecked((int)constant.Number),
            _ => Operand(value, 0),
        };
        code.Store(SizeOf(field), InRegister(pointer, 1), offset, source);
    }

    public void Clear(Field field)
    {
        (Value pointer, int offset) = Split(field.Address);
        code.Store(SizeOf(field), InRegister(pointer, 0), offset, 0);
    }

    public void Assign(Variable variable, Value value)
    {
        TakeSign(variable, value);
        if (IsReadLate(value, variable))
        {
            code.Move(variable.Name, InRegister(value, 0));
        }
        else
        {
            Compute(value, variable.Name, 0);
        }
    }

    public void Jump(Condition condition, bool when, string label)
    {
        switch (condition)
        {
            case Condition.Not not:
                Jump(not.Operand, !when, label);
                break;
            case Condition.Both both:
                string next = NewLabel();
                Jump(both.Left, when: false, when ? next : label);
                Jump(both.Right, when, label);
                code.Label(next);
                break;
            case Condition.Comparison comparison:
                BpfCondition kind = when ? comparison.Kind : comparison.Kind switch
                {
                    BpfCondition.Equal => BpfCondition.NotEqual,
                    BpfCondition.Less => BpfCondition.GreaterOrEqual,
                    BpfCondition.SignedLess => BpfCondition.SignedGreaterOrEqual,
                    BpfCondition.SignedGreater => BpfCondition.SignedLessOrEqual,
                    _ => BpfCondition.LessOrEqual,
                };
                code.JumpIf(InRegister(comparison.Left, 0), kind, Operand(comparison.Right, 1), label);
                break;
        }
    }

    public BpfOperand Operand(Value value, int depth) => value is Value.Constant { Number: >= int.MinValue and <= int.MaxValue } small
        ? (BpfOperand)(int)small.Number
        : InRegister(value, depth);

    /// <summary>The register that has the value afterwards. It must not be changed.</summary>
    public BpfRegister InRegister(Value value, int depth)
    {
        switch (value)
        {
            case Value.Register register:
                return register.Name;
            case Variable variable:
                return variable.Name;
            case Value.Result result:
                return result.Calls == Calls
                    ? R0
                    : throw Refusal($"{program} uses what Peek has found after another call: use Lookup.");
            case Value.Call or Value.Exchange when depth > 0:
                throw Refusal($"{program} calls a helper inside an expression: assign its result first.");
            case Value.Call call:
                call.IsUsed = true;
                for (int i = 0; i < call.Arguments.Length; i++)
                {
                    Compute(call.Arguments[i], Temporary(i), i);
                }

                code.Call(call.Helper);
                Calls++;
                return R0;
            case Value.Exchange exchange:
                exchange.IsUsed = true;
                (Value pointer, int offset) = AtomicTarget(exchange.Target);
                (BpfOperand expected, BpfRegister replacement) = (Operand(exchange.Expected, 0), OutsideR0(exchange.Replacement, 1));
                BpfRegister place = OutsideR0(pointer, 2);
                code.Move(R0, expected).CompareExchange(SizeOf(exchange.Target), place, offset, replacement);
                Calls++;
                return R0;
            default:
                Compute(value, Temporary(depth), depth);
                return Temporary(depth);
        }
    }

    private static BpfSize SizeOf(Field field) =>
        field.Length switch { 1 => BpfSize.Byte, 2 => BpfSize.Half, 4 => BpfSize.Word, _ => BpfSize.DoubleWord };

    /// <summary>Whether computing the value in the variable's own register would overwrite it before its last use.</summary>
    private static bool IsReadLate(Value value, Variable variable) => value switch
    {
        Value.Binary binary => IsReadLate(binary.Left, variable) || Reads(binary.Right, variable),
        Value.Addition addition => Reads(addition, variable),
        _ => false,
    };

    private static bool Reads(Value value, Variable variable) => value switch
    {
        Value.Binary binary => Reads(binary.Left, variable) || Reads(binary.Right, variable),
        Value.Addition addition => Reads(addition.Target, variable) || Reads(addition.Amount, variable),
        Field field => Reads(field.Address, variable),
        _ => ReferenceEquals(value, variable),
    };

    /// <summary>A small constant fits any kind of variable, such as the 0 that one branch assigns in place of a result.</summary>
    private static void TakeSign(Value variable, Value value)
    {
        if (value is not Value.Constant { Number: >= short.MinValue and <= short.MaxValue })
        {
            variable.SignedBits = value.SignedBits;
            variable.ComparesSigned = value.ComparesSigned;
        }
    }

    private (Value Pointer, int Offset) AtomicTarget(Field field) => field.IsBigEndian
        ? throw Refusal($"{program} changes a big-endian field atomically, which cannot convert it: use Set, or the field's Raw.")
        : Split(field.Address);

    private InvalidOperationException Refusal(string text) => new($"{text} The statement is in {code.SourceOf(int.MaxValue)}.");

    private BpfRegister Swapped(Value value, int length)
    {
        Compute(value, R1, 0);
        code.ToBigEndian(R1, 8 * length);
        return R1;
    }

    private BpfRegister OutsideR0(Value value, int depth)
    {
        if (value is not Value.Result)
        {
            return InRegister(value, depth);
        }

        Compute(value, Temporary(depth), depth);
        return Temporary(depth);
    }

    private BpfRegister Temporary(int depth) => depth < _temporaries.Count
        ? _temporaries[depth]
        : throw Refusal($"An expression of {program} is nested too deeply: assign a part of it first.");

    /// <summary>Puts a value into a register. The temporaries below the depth hold partial results, and stay as they are.</summary>
    private void Compute(Value value, BpfRegister target, int depth)
    {
        switch (value)
        {
            case Value.Constant { Number: < int.MinValue or > int.MaxValue } wide:
                code.Move64(target, (ulong)wide.Number);
                break;
            case Value.Map map:
                code.LoadMap(target, map.Target);
                break;
            case Value.Binary binary:
                Compute(binary.Left, target, depth);
                code.Compute(binary.Operation, target, Operand(binary.Right, depth + 1));
                break;
            case Value.Addition addition:
                addition.IsUsed = true;
                Compute(addition.Amount, target, depth);
                (Value counter, int at) = AtomicTarget(addition.Target);
                code.AtomicAdd(SizeOf(addition.Target), InRegister(counter, depth + 1), at, target, fetch: true);
                break;
            case Field field:
                (Value pointer, int offset) = Split(field.Address);
                code.Load(SizeOf(field), target, InRegister(pointer, depth), offset);
                if (field.IsBigEndian)
                {
                    code.ToBigEndian(target, 8 * field.Length);
                }

                break;
            default:
                if (Operand(value, depth) is var operand && operand.Register != target)
                {
                    code.Move(target, operand);
                }

                break;
        }
    }
}
