using System.Runtime.InteropServices;

namespace SwarmNet.Bpf.Programs;

/// <summary>
/// A C# struct as a program sees it, so that a map's key or value is declared once for the program and its loader. A lambda names the
/// member: <c>flow[f =&gt; f.Packets]</c>, or <c>count[c =&gt; c]</c> for a number.
/// </summary>
/// <remarks>A lambda that does more than read a member is an <see cref="ArgumentException"/>.</remarks>
/// <param name="address">Where it is.</param>
public sealed class Struct<T>(Value address) : Layout(address)
    where T : unmanaged
{
    /// <summary>In bytes.</summary>
    public unsafe int Length => sizeof(T);

    /// <summary>A member.</summary>
    public Field this[Func<T, byte> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, short> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, ushort> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, int> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, uint> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, long> member] => FieldOf(member);

    /// <summary>A member.</summary>
    public Field this[Func<T, ulong> member] => FieldOf(member);

    /// <summary>A member that is a struct itself.</summary>
    public Struct<TPart> Part<TPart>(Func<T, TPart> member)
        where TPart : unmanaged => new(Address + OffsetOf(member, checkedBytes: 1));

    private unsafe Field FieldOf<TMember>(Func<T, TMember> member)
        where TMember : unmanaged => new(Address + OffsetOf(member, sizeof(TMember)), sizeof(TMember))
        {
            SignedBits = default(TMember) is short or int or long ? 8 * sizeof(TMember) : 0,
        };

    /// <summary>
    /// Reads the member of structs whose bytes are their own offsets, which needs no reflection. Other bytes then check the result. Of a
    /// struct only the first byte is checked, because its padding need not be copied.
    /// </summary>
    private int OffsetOf<TMember>(Func<T, TMember> member, int checkedBytes)
        where TMember : unmanaged
    {
        byte[] bytes = new byte[Length];
        int offset = Read(static i => i)[0] | (Read(static i => i >> 8)[0] << 8);
        return offset + checkedBytes <= Length && Agrees(static i => (167 * i) + 13) && Agrees(static i => ~((167 * i) + 13))
            ? offset
            : throw new ArgumentException($"The lambda must return a member of {typeof(T).Name} as it is stored.", nameof(member));

        bool Agrees(Func<int, int> pattern) => Read(pattern).AsSpan(0, checkedBytes).SequenceEqual(bytes.AsSpan(offset, checkedBytes));

        byte[] Read(Func<int, int> pattern)
        {
            for (int i = 0; i < bytes.Length; i++)
            {
                bytes[i] = (byte)pattern(i);
            }

            TMember value = member(MemoryMarshal.Read<T>(bytes));
            return MemoryMarshal.AsBytes(new ReadOnlySpan<TMember>(in value)).ToArray();
        }
    }
}
