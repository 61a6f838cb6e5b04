namespace SwarmNet.Bpf.Programs;

/// <summary>Decides whether a comparison has a sign. It has one on request, and where it would otherwise be pointless.</summary>
internal static class Comparisons
{
    public static Condition Of(BpfCondition kind, Value left, Value right)
    {
        if (kind == BpfCondition.Less && IsSignedArithmetic(left) && right is Value.Constant { Number: 0 })
        {
            return new Condition.Comparison(BpfCondition.SignedLess, WithExtendedOperands(left), right);
        }

        if (kind == BpfCondition.Greater && IsSignedArithmetic(right) && left is Value.Constant { Number: 0 })
        {
            return new Condition.Comparison(BpfCondition.SignedGreater, left, WithExtendedOperands(right));
        }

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

    /// <summary>A sum, difference or product that C# would compute as an int or a long.</summary>
    private static bool IsSignedArithmetic(Value value) =>
        value is Value.Binary { Operation: BpfOperation.Add or BpfOperation.Subtract or BpfOperation.Multiply } binary
        && IsSignedOperand(binary.Left) && IsSignedOperand(binary.Right);

    // C# promotes a byte and a ushort to int.
    private static bool IsSignedOperand(Value value) =>
        value.SignedBits > 0 || value is Value.Constant or Field { Length: < 4 } || IsSignedArithmetic(value);

    private static Value WithExtendedOperands(Value value) => value is Value.Binary binary
        ? new Value.Binary(binary.Operation, WithExtendedOperands(binary.Left), WithExtendedOperands(binary.Right))
        : Extended(value);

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
