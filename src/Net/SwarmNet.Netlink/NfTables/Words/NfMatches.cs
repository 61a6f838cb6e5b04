using System.Buffers.Binary;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// Rules in words: <c>batch.AddRule(table, "input").Tcp.DestinationPort(22).SourceIn(network).Accept()</c>. These are the matches of any
/// <see cref="NfField"/>; see also <see cref="NfPacketMatches"/>, <see cref="NfMetaMatches"/> and <see cref="NfStatements"/>.
/// </summary>
/// <remarks>
/// A word writes the expressions that nft(8) writes for it, tests of protocols included, and allocates nothing. Words overwrite the
/// registers from <see cref="R0"/> on; otherwise they mix with the methods of <see cref="NfRule"/>. A rule that contradicts itself or its
/// table throws <see cref="InvalidOperationException"/>, and the batch cannot be executed until it is cleared.
/// </remarks>
public static class NfMatches
{
    /// <summary>Goes on when the field has these bytes.</summary>
    public static NfRule Is(this NfRule rule, NfField field, scoped ReadOnlySpan<byte> value)
    {
        RequireLength(field, value);
        NfCompare comparison = rule.Context.TakeComparison();
        return NfProtocols.Load(rule, field).Compare(R0, comparison, value);
    }

    /// <summary>Goes on when the field, of at most 8 bytes, is this number.</summary>
    public static NfRule Is(this NfRule rule, NfField field, ulong value) => rule.Is(field, Number(field, value, stackalloc byte[8]));

    /// <summary>Goes on when the bits of <paramref name="mask"/> in the field are those of <paramref name="value"/> (nft: <c>&amp; mask == value</c>).</summary>
    public static NfRule Is(this NfRule rule, NfField field, ulong value, ulong mask)
    {
        RequireInside(value, mask);
        return rule.Masked(field, Number(field, value, stackalloc byte[8]), Number(field, mask, stackalloc byte[8]));
    }

    /// <summary>Goes on when a set has the field, or the concatenation of several (nft: <c>ip saddr . tcp dport @set</c>).</summary>
    public static NfRule In(this NfRule rule, string set, params ReadOnlySpan<NfField> key)
    {
        NfCompare comparison = rule.Context.TakeComparison();
        return NfProtocols.Load(rule, key).InSet(set, R0, invert: comparison != NfCompare.Equal);
    }

    internal static NfRule Masked(this NfRule rule, NfField field, scoped ReadOnlySpan<byte> value, scoped ReadOnlySpan<byte> mask)
    {
        NfCompare comparison = rule.Context.TakeComparison();
        return NfProtocols.Load(rule, field).Bitwise(R0, R0, mask, stackalloc byte[mask.Length]).Compare(R0, comparison, value);
    }

    /// <summary>Goes on when the field has any of the bits, after a Not when it has none.</summary>
    internal static NfRule Any(this NfRule rule, NfField field, uint bits)
    {
        ArgumentOutOfRangeException.ThrowIfZero(bits);
        rule.Context.IsNegated ^= true;
        return rule.Is(field, 0, bits);
    }

    /// <summary>Of a big-endian field; both ends are inside.</summary>
    internal static NfRule Between(this NfRule rule, NfField field, scoped ReadOnlySpan<byte> first, scoped ReadOnlySpan<byte> last)
    {
        if (first.Length != last.Length || first.SequenceCompareTo(last) > 0)
        {
            throw new ArgumentException("A range goes from its lower end to its upper one, and both are of one kind.", nameof(last));
        }

        NfCompare comparison = rule.Context.TakeComparison();
        NfProtocols.Load(rule, field);
        return comparison == NfCompare.Equal
            ? rule.Compare(R0, NfCompare.GreaterOrEqual, first).Compare(R0, NfCompare.LessOrEqual, last)
            : rule.Range(R0, first, last, invert: true);
    }

    /// <summary>A number as the field has it, in a buffer of 8 bytes.</summary>
    internal static ReadOnlySpan<byte> Number(NfField field, ulong value, Span<byte> buffer)
    {
        if (field.Length > 8 || (field.Length < 8 && value >> (8 * field.Length) != 0))
        {
            throw new ArgumentOutOfRangeException(nameof(value), value, $"The field has {field.Length} bytes: give a number that fits them, or for more than 8 the bytes.");
        }

        BinaryPrimitives.WriteUInt64BigEndian(buffer, value);
        Span<byte> bytes = buffer[^field.Length..];
        if (field.IsHostOrder && BitConverter.IsLittleEndian)
        {
            bytes.Reverse();
        }

        return bytes;
    }

    internal static void RequireInside(ulong value, ulong mask)
    {
        if ((value & ~mask) != 0)
        {
            throw new ArgumentException($"0x{value:x} has bits outside of its mask 0x{mask:x}.", nameof(value));
        }
    }

    private static void RequireLength(NfField field, ReadOnlySpan<byte> value)
    {
        if (value.Length != field.Length)
        {
            throw new ArgumentException($"The field has {field.Length} bytes, the value {value.Length}.", nameof(value));
        }
    }
}
