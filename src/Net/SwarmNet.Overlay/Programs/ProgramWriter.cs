using SwarmNet.Bpf;
using static SwarmNet.Bpf.BpfRegister;

namespace SwarmNet.Overlay.Programs;

/// <summary>
/// Compiles statements over named values to BPF instructions (docs/adr/0020). A program is a derived class whose constructor calls the
/// statements in order. C#'s own <c>if</c> and loops run while the program is written, as C's preprocessor does. Pure.
/// </summary>
/// <remarks>Variables live on the stack, R6 holds the context, and the other registers hold the partial results of one statement.</remarks>
internal abstract class ProgramWriter
{
    private const int StackBytes = 512; // MAX_BPF_STACK

    // The first five are also the arguments of a helper.
    private static readonly BpfRegister[] _temporaries = [R1, R2, R3, R4, R5, R7, R8, R9];

    private int _stackTop;
    private int _labels;
    private bool _hasReturned;

    protected ProgramWriter() => Code.Move(R6, R1);

    public BpfAssembler Code { get; } = new();

    protected static Value Context { get; } = new Value.Register(R6);

    protected static Value Call(BpfHelper helper, params Value[] arguments) => new Value.Call(helper, arguments);

    /// <summary>The address of uninitialized bytes on the stack, aligned to 8. The verifier refuses unaligned access there.</summary>
    protected Value Allocate(int length)
    {
        _stackTop -= (length + 7) & ~7;
        return _stackTop >= -StackBytes
            ? new Value.Register(R10) + _stackTop
            : throw new InvalidOperationException($"The variables of {GetType().Name} take more than the {StackBytes} bytes of its stack.");
    }

    /// <summary>Declares a variable.</summary>
    protected Field Let(Value value)
    {
        var variable = new Field(Allocate(sizeof(ulong)), sizeof(ulong));
        Set(variable, value);
        return variable;
    }

    protected void Set(Field field, Value value)
    {
        Compute(value, 0);
        Swap(field, R1);
        (Value pointer, int offset) = Split(field.Address);
        Code.Store(SizeOf(field), InRegister(pointer, 1), offset, R1);
    }

    /// <summary>Calls a helper and ignores its result.</summary>
    protected void Do(Value call) => Compute(call, 0);

    /// <summary>Copies bytes in the largest pieces that are aligned on the stack.</summary>
    protected void Copy(Value to, Value from, int length)
    {
        for (int done = 0, piece; done < length; done += piece)
        {
            for (piece = 8; piece > length - done || !IsAligned(to + done, piece) || !IsAligned(from + done, piece);)
            {
                piece /= 2;
            }

            Set(new Field(to + done, piece), new Field(from + done, piece));
        }

        static bool IsAligned(Value address, int size) => Split(address) is not (Value.Register { Name: R10 }, int at) || at % size == 0;
    }

    protected void If(Condition condition, Action then, Action? otherwise = null)
    {
        string skip = NewLabel(), end = NewLabel();
        Jump(condition, when: false, skip);
        then();
        bool thenReturns = _hasReturned;
        if (otherwise is not null && !thenReturns)
        {
            Code.Jump(end);
        }

        Code.Label(skip);
        _hasReturned = false;
        otherwise?.Invoke();
        Code.Label(end);
        _hasReturned &= thenReturns;
    }

    protected void Return(Value result)
    {
        Code.Return(InRegister(result, 0));
        _hasReturned = true;
    }

    private static (Value Pointer, int Offset) Split(Value address) =>
        address is Value.Binary { Operation: BpfOperation.Add, Right: Value.Constant offset } sum
            ? (sum.Left, checked((int)offset.Number))
            : (address, 0);

    private static BpfSize SizeOf(Field field) =>
        field.Length switch { 1 => BpfSize.Byte, 2 => BpfSize.Half, 4 => BpfSize.Word, _ => BpfSize.DoubleWord };

    private string NewLabel() => $"block {_labels++}";

    private void Jump(Condition condition, bool when, string label)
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
                Code.Label(next);
                break;
            case Condition.Comparison comparison:
                BpfCondition kind = when ? comparison.Kind : comparison.Kind switch
                {
                    BpfCondition.Equal => BpfCondition.NotEqual,
                    BpfCondition.Less => BpfCondition.GreaterOrEqual,
                    _ => BpfCondition.LessOrEqual,
                };
                Code.JumpIf(InRegister(comparison.Left, 0), kind, Operand(comparison.Right, 1), label);
                break;
        }
    }

    /// <summary>Puts a value into the temporary with this index. Those before it hold partial results, and stay as they are.</summary>
    private void Compute(Value value, int depth)
    {
        BpfRegister target = _temporaries[depth];
        switch (value)
        {
            case Value.Constant { Number: < int.MinValue or > int.MaxValue } wide:
                Code.Move64(target, (ulong)wide.Number);
                break;
            case Value.Constant or Value.Register:
                Code.Move(target, Operand(value, depth));
                break;
            case Value.Map map:
                Code.LoadMap(target, map.Target);
                break;
            case Value.Binary binary:
                Compute(binary.Left, depth);
                Code.Compute(binary.Operation, target, Operand(binary.Right, depth + 1));
                break;
            case Field field:
                (Value pointer, int offset) = Split(field.Address);
                Code.Load(SizeOf(field), target, InRegister(pointer, depth), offset);
                Swap(field, target);
                break;
            case Value.Call call when depth == 0:
                for (int i = 0; i < call.Arguments.Length; i++)
                {
                    Compute(call.Arguments[i], i);
                }

                // A tail call that returns has no result.
                Code.Call(call.Helper).Move(target, call.Helper == BpfHelper.TailCall ? (BpfOperand)0 : R0);
                break;
            default:
                throw new InvalidOperationException($"{GetType().Name} calls a helper inside an expression: assign its result first.");
        }
    }

    private BpfOperand Operand(Value value, int depth) => value is Value.Constant { Number: >= int.MinValue and <= int.MaxValue } small
        ? (BpfOperand)(int)small.Number
        : InRegister(value, depth);

    private BpfRegister InRegister(Value value, int depth)
    {
        if (value is Value.Register register)
        {
            return register.Name;
        }

        Compute(value, depth);
        return _temporaries[depth];
    }

    private void Swap(Field field, BpfRegister register)
    {
        if (field.IsBigEndian)
        {
            Code.ToBigEndian(register, 8 * field.Length);
        }
    }
}
