using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Programs;

/// <summary>A condition in a BPF program. <c>&amp;&amp;</c> and <c>||</c> short-circuit when the program runs.</summary>
internal abstract record Condition
{
    public static Condition operator &(Condition left, Condition right) => new Both(left, right);

    public static Condition operator |(Condition left, Condition right) => !(!left & !right);

    public static Condition operator !(Condition condition) => new Not(condition);

    // Neither is known while the program is written, so C# passes both operands of && and || to the operators above.
    public static bool operator true(Condition _) => false;

    public static bool operator false(Condition _) => false;

    public sealed record Comparison(BpfCondition Kind, Value Left, Value Right) : Condition;

    public sealed record Both(Condition Left, Condition Right) : Condition;

    public sealed record Not(Condition Operand) : Condition;
}
