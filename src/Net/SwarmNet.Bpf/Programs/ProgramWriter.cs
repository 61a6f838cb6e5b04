using static SwarmNet.Bpf.BpfRegister;
using File = System.Runtime.CompilerServices.CallerFilePathAttribute;
using Line = System.Runtime.CompilerServices.CallerLineNumberAttribute;

namespace SwarmNet.Bpf.Programs;

/// <summary>
/// Compiles statements over named values to BPF instructions. A program is a derived class whose constructor calls the statements in
/// order. C#'s own <c>if</c> and loops run while the program is written, as C's preprocessor does. Pure.
/// </summary>
/// <remarks>The compiler passes each statement its file and line, which a <see cref="BpfException"/> of the verifier names.</remarks>
public abstract class ProgramWriter
{
    private const int StackBytes = 512; // MAX_BPF_STACK

    private readonly ExpressionCompiler _compiler;
    private int _stackTop;

    // The verifier refuses instructions that nothing leads to.
    private bool _isUnreachable;

    /// <summary>Starts a program.</summary>
    protected ProgramWriter()
    {
        _compiler = new ExpressionCompiler(Code.Move(R6, R1), GetType().Name);
        Code.Mistakes.MakeCurrent();
    }

    /// <summary>For <see cref="BpfProgram.Load(BpfProgramType, BpfAssembler, BpfAttachType, string, string)"/>.</summary>
    public BpfAssembler Code { get; } = new();

    /// <summary>The address of what the kernel passes to the program.</summary>
    protected static Value Context { get; } = new Value.Register(R6);

    /// <summary>The result of a helper. It must be the leftmost part of its expression, because a call destroys partial results.</summary>
    protected static Value Call(BpfHelper helper, params Value[] arguments)
    {
        var call = new Value.Call(helper, arguments) { SignedBits = HelperTraits.SignedBits(helper) };
        return HelperTraits.HasEffect(helper) ? MustBeUsed(call, $"Call({helper})") : call;
    }

    /// <summary>Adds to a field of 4 or 8 bytes atomically. The value is what the field had before (Linux 5.12).</summary>
    protected static Value FetchAdd(Field field, Value amount) =>
        MustBeUsed(new Value.Addition(field, amount) { SignedBits = field.SignedBits }, nameof(FetchAdd));

    /// <summary>
    /// Replaces a field of 4 or 8 bytes atomically if it is as expected. The value is what it had before. It counts as a call (Linux 5.12).
    /// </summary>
    protected static Value CompareExchange(Field field, Value expected, Value replacement) =>
        MustBeUsed(new Value.Exchange(field, expected, replacement) { SignedBits = field.SignedBits }, nameof(CompareExchange));

    /// <summary>Whether two structs have the same bytes. It starts at their ends, where addresses differ most often.</summary>
    protected static Condition Same<T>(Struct<T> one, Struct<T> other)
        where T : unmanaged => Pieces(one.Address, other.Address, one.Length).Reverse()
            .Select(static piece => piece.One == piece.Other).Aggregate(static (all, piece) => all & piece);

    /// <summary>The address of uninitialized bytes on the stack, aligned to 8. The verifier refuses unaligned access there.</summary>
    protected Value Allocate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
        _stackTop -= (length + 7) & ~7;
        return _stackTop >= -StackBytes
            ? new Value.Register(R10) + _stackTop
            : throw new InvalidOperationException($"The variables of {GetType().Name} take more than the {StackBytes} bytes of its stack.");
    }

    /// <summary>Declares a struct on the stack. Its members are uninitialized, and its padding is zero.</summary>
    protected unsafe Struct<T> Allocate<T>()
        where T : unmanaged
    {
        var allocated = new Struct<T>(Allocate(sizeof(T)));
        foreach (int offset in _isUnreachable ? [] : Padding<T>.Ignored)
        {
            _compiler.Clear(new Field(allocated.Address + offset, 1));
        }

        return allocated;
    }

    /// <summary>Declares an uninitialized variable in a register. A program can have three.</summary>
    protected Variable NewVariable() => _compiler.NewVariable();

    /// <summary>Declares a label, for <see cref="Mark"/>.</summary>
    protected Label NewLabel() => new(_compiler.NewLabel());

    /// <summary>Declares a variable on the stack.</summary>
    protected Field Let(Value value, [File] string file = "", [Line] int line = 0)
    {
        var variable = new Field(Allocate(sizeof(ulong)), sizeof(ulong)) { IsVariable = true };
        Set(variable, value, file, line);
        return variable;
    }

    /// <summary>Assigns. A field takes as many of the low bits as it has.</summary>
    protected void Set(Field field, Value value, [File] string file = "", [Line] int line = 0) => At(file, line).Assign(field, value);

    /// <summary>Assigns.</summary>
    protected void Set(Variable variable, Value value, [File] string file = "", [Line] int line = 0) =>
        At(file, line).Assign(variable, value);

    /// <summary>Calls a helper, or changes a field atomically, and ignores the result.</summary>
    protected void Do(Value call, [File] string file = "", [Line] int line = 0) => At(file, line).InRegister(call, 0);

    /// <summary>Copies bytes.</summary>
    protected void Copy(Value to, Value from, int length, [File] string file = "", [Line] int line = 0)
    {
        foreach ((Field target, Field source) in Pieces(to, from, length))
        {
            Set(target, source, file, line);
        }
    }

    /// <summary>Copies a struct.</summary>
    protected void Copy<T>(Struct<T> to, Struct<T> from, [File] string file = "", [Line] int line = 0)
        where T : unmanaged => Copy(to.Address, from.Address, to.Length, file, line);

    /// <summary>Fills a struct with zeros.</summary>
    protected void Clear<T>(Struct<T> target, [File] string file = "", [Line] int line = 0)
        where T : unmanaged
    {
        foreach ((Field piece, _) in Pieces(target.Address, target.Address, target.Length))
        {
            At(file, line).Clear(piece);
        }
    }

    /// <summary>The value of a key, in place. Test <see cref="Layout.Exists"/> before using it.</summary>
    protected Struct<TValue> Lookup<TKey, TValue>(BpfMap<TKey, TValue> map, Struct<TKey> key, [File] string file = "", [Line] int line = 0)
        where TKey : unmanaged
        where TValue : unmanaged => new(Let(Call(BpfHelper.MapLookupElem, map, key.Address), file, line));

    /// <summary>As <see cref="Lookup"/>, for use before the next call of a helper. It needs no variable, and fewer instructions.</summary>
    protected Struct<TValue> Peek<TKey, TValue>(BpfMap<TKey, TValue> map, Struct<TKey> key, [File] string file = "", [Line] int line = 0)
        where TKey : unmanaged
        where TValue : unmanaged => new(Peek(Call(BpfHelper.MapLookupElem, map, key.Address), file, line));

    /// <summary>Calls a helper now. Its result can be used until the next call.</summary>
    protected Value Peek(Value call, [File] string file = "", [Line] int line = 0)
    {
        Do(call is Value.Call ? call : throw new ArgumentException("It must be the call of a helper.", nameof(call)), file, line);
        return new Value.Result(_compiler.Calls) { SignedBits = call.SignedBits };
    }

    /// <summary>Makes or replaces an entry. A full map stays as it is.</summary>
    protected void Update<TKey, TValue>(
        BpfMap<TKey, TValue> map, Struct<TKey> key, Struct<TValue> value, [File] string file = "", [Line] int line = 0)
        where TKey : unmanaged
        where TValue : unmanaged => Do(Call(BpfHelper.MapUpdateElem, map, key.Address, value.Address, 0), file, line);

    /// <summary>Removes an entry, if it is there.</summary>
    protected void Remove<TKey, TValue>(BpfMap<TKey, TValue> map, Struct<TKey> key, [File] string file = "", [Line] int line = 0)
        where TKey : unmanaged
        where TValue : unmanaged => Do(Call(BpfHelper.MapDeleteElem, map, key.Address), file, line);

    /// <summary>Adds one to a counter.</summary>
    protected void Count(BpfCounters counters, Value index, [File] string file = "", [Line] int line = 0)
    {
        var count = new Field(Peek(Call(BpfHelper.MapLookupElem, counters, Let(index, file, line).Address), file, line), sizeof(ulong));
        If(count.Address != 0, () => Set(count, count + 1, file, line), otherwise: null, file, line);
    }

    /// <summary>Branches when the program runs. Both lambdas are called now, to write their statements.</summary>
    protected void If(Condition condition, Action then, Action? otherwise = null, [File] string file = "", [Line] int line = 0)
    {
        string skip = _compiler.NewLabel(), end = _compiler.NewLabel();
        At(file, line).Jump(condition, when: false, skip);
        WriteBranch(then, file, line);
        bool thenLeaves = _isUnreachable;
        if (otherwise is not null && !thenLeaves)
        {
            Code.Jump(end);
        }

        Code.Label(skip);
        _isUnreachable = false;
        if (otherwise is not null)
        {
            WriteBranch(otherwise, file, line);
        }

        Code.Label(end);
        _isUnreachable &= thenLeaves;
    }

    /// <summary>Gives a label its place: the next statement.</summary>
    protected void Mark(Label label)
    {
        Code.Label(label.Name);
        _isUnreachable = false;
    }

    /// <summary>Goes on at a label, always or when a condition holds.</summary>
    protected void Goto(Label label, Condition? when = null, [File] string file = "", [Line] int line = 0)
    {
        ExpressionCompiler compiler = At(file, line);
        if (when is null)
        {
            Code.Jump(label.Name);
            _isUnreachable = true;
        }
        else
        {
            compiler.Jump(when, when: true, label.Name);
        }
    }

    /// <summary>Ends the program.</summary>
    protected void Return(Value result, [File] string file = "", [Line] int line = 0)
    {
        Code.Return(At(file, line).Operand(result, 0));
        _isUnreachable = true;
    }

    private static Value MustBeUsed(Value effect, string name)
    {
        Mistakes.Suspect(effect, $"no statement uses {name}, so it would never happen: pass it to Do");
        return effect;
    }

    /// <summary>Two ranges of bytes, in the largest pieces that are aligned on the stack.</summary>
    private static IEnumerable<(Field One, Field Other)> Pieces(Value one, Value other, int length)
    {
        for (int done = 0, piece; done < length; done += piece)
        {
            for (piece = 8; piece > length - done || !IsAligned(one + done, piece) || !IsAligned(other + done, piece);)
            {
                piece /= 2;
            }

            yield return (new Field(one + done, piece), new Field(other + done, piece));
        }

        static bool IsAligned(Value address, int size) =>
            ExpressionCompiler.Split(address) is not (Value.Register { Name: R10 }, int at) || at % size == 0;
    }

    /// <summary>A branch may be empty. One that only assigns a C# variable reads as a choice, and would always take effect.</summary>
    private void WriteBranch(Action branch, string file, int line)
    {
        (var variables, int statements) = (new CapturedVariables(branch), Code.Mistakes.Statements);
        branch();
        if (Code.Mistakes.Statements == statements && variables.FindAssigned() is { } name)
        {
            Code.Mistakes.RefuseTypes(
                static _ => true,
                $"the If in {Mistakes.Place(file, line)} only assigns the C# variable {name}, which happens whatever the condition is: "
                + "declare it with Let, and assign it with Set");
        }
    }

    private ExpressionCompiler At(string file, int line)
    {
        Code.NoteSource(file, line);
        Code.Mistakes.NoteStatement(file, line);
        return _compiler;
    }
}
