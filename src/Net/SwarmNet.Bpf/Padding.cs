using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace SwarmNet.Bpf;

/// <summary>The bytes of a struct that belong to no member. The kernel compares them in keys, and C# leaves anything in them.</summary>
internal static class Padding<T>
    where T : unmanaged
{
    /// <summary>The offsets that the type's equality ignores. That is its padding, and whatever else its author has left out.</summary>
    public static int[] Ignored { get; } = [.. Enumerable.Range(0, Unsafe.SizeOf<T>()).Where(IsIgnored)];

    /// <summary>The same offsets if the members' sizes confirm that they hold no data; otherwise none.</summary>
    private static int[] Certain { get; } =
        Ignored.Length > 0 && DataBytes(typeof(T)) + Ignored.Length == Unsafe.SizeOf<T>() ? Ignored : [];

    /// <summary>Writes zeros into the padding, and returns whether that has changed anything.</summary>
    public static bool Clear(ref T value)
    {
        Span<byte> bytes = MemoryMarshal.AsBytes(new Span<T>(ref value));
        bool hasChanged = false;
        foreach (int offset in Certain)
        {
            hasChanged |= bytes[offset] != 0;
            bytes[offset] = 0;
        }

        return hasChanged;
    }

    /// <summary>The values themselves if the type has no padding; otherwise a cleared copy.</summary>
    public static ReadOnlySpan<T> Cleared(ReadOnlySpan<T> values)
    {
        if (Certain.Length == 0)
        {
            return values;
        }

        Span<T> copy = values.ToArray();
        foreach (ref T value in copy)
        {
            Clear(ref value);
        }

        return copy;
    }

    private static bool IsIgnored(int offset)
    {
        T changed = default;
        MemoryMarshal.AsBytes(new Span<T>(ref changed))[offset] = 1;
        try
        {
            return EqualityComparer<T>.Default.Equals(changed, default);
        }
        catch (SystemException)
        {
            // An inline array has no equality.
            return false;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "With fields missing the sum is wrong, and nothing is cleared.")]
    private static int DataBytes(Type type)
    {
        FieldInfo[] fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);

        // A fixed buffer and an inline array declare only their first element.
        bool isAllData = fields.Length == 0 || type.IsPrimitive || type.StructLayoutAttribute?.Size > 0
            || type.IsDefined(typeof(InlineArrayAttribute), inherit: false);
        return isAllData ? RuntimeHelpers.SizeOf(type.TypeHandle) : fields.Sum(static field => DataBytes(field.FieldType));
    }
}
