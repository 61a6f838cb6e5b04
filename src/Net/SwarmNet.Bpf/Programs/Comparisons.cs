namespace SwarmNet.Bpf.Programs;

/// <summary>Decides whether a comparison has a sign. It has one on request, and where it would otherwise be pointless.</summary>
internal static class Comparisons
{
    public static Condition Of(BpfCondition kind, Value left, Value right)
    {
        bool isSigned = left.ComparesSigned || right.ComparesSigned
            || NeedsSign(left, right, kind, below: BpfCondition.Less) || NeedsSign(right, left, kind, below: BpfCondition.Greater);
        if (!isSigned)
        {
            return new Condition.Comparison(kind, left, right);
        }

        BpfCondition signedKind = kind switch
        {
            BpfCondition.Less => BpfCondition.SignedLess,
            BpfCondition.Greater => BpfCondition.SignedGreater,
            _ => kind,
        };
        return new Condition.Comparison(signedKind, Extended(left), Extended(right));
    }

    private static Value Extended(Value value) => value.SignedBits is 0 or 64 ? value : value.AsSigned();

    private static bool NeedsSign(Value value, Value other, BpfCondition kind, BpfCondition below)
    {
        if (value.SignedBits == 0 || other is not Value.Constant { Number: <= 0 } constant)
        {
            return false;
        }

        if (constant.Number == 0)
        {
            return kind == below;
        }

        // On 64 bits, "result > -4096" without sign is the kernel's own test for an error, so that keeps its meaning.
        return kind == BpfCondition.Equal || value is Field { Length: < 8 };
    }
}
