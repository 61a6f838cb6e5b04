namespace SwarmNet.Bpf.Programs;

/// <summary>A condition in a BPF program. <c>&amp;&amp;</c> and <c>||</c> short-circuit when the program runs.</summary>
public abstract class Condition
{
    private Condition()
    {
    }

    /// <summary>Both hold.</summary>
    public static Condition operator &(Condition left, Condition right) => new Both(left, right);

    /// <summary>One holds.</summary>
    public static Condition operator |(Condition left, Condition right)
    {
        Mistakes.Dismiss(left);
        return !(!left & !right);
    }

    /// <summary>It does not hold.</summary>
    public static Condition operator !(Condition condition) => new Not(condition);

    /// <summary>Nothing is known while the program is written, so C# passes both operands of <c>||</c> on.</summary>
    public static bool operator true(Condition _)
    {
        // For ||, C# goes on to call the operator |, which dismisses this.
        Mistakes.Suspect(_, "C#'s if, while or ?: tests a condition that only the running program knows: use If, or Goto for a loop");
        return false;
    }

    /// <summary>Nothing is known while the program is written, so C# passes both operands of <c>&amp;&amp;</c> on.</summary>
    public static bool operator false(Condition _) => false;

    internal sealed class Comparison(BpfCondition kind, Value left, Value right) : Condition
    {
        public BpfCondition Kind => kind;

        public Value Left => left;

        public Value Right => right;
    }

    internal sealed class Both(Condition left, Condition right) : Condition
    {
        public Condition Left => left;

        public Condition Right => right;
    }

    internal sealed class Not(Condition operand) : Condition
    {
        public Condition Operand => operand;
    }
}
