using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace SwarmNet.Netlink;

/// <summary>The counterpart of <see cref="AttributePicker"/>: what is null is not written.</summary>
internal static class AttributeWriting
{
    /// <summary>A host-endian number, a bool as u8, or a struct.</summary>
    internal static void PutValue<T>(this NetlinkWriter writer, ushort type, in T value)
        where T : unmanaged => MemoryMarshal.Write(writer.PutSpan(type, Unsafe.SizeOf<T>()), value);

    internal static void PutOptional<T>(this NetlinkWriter writer, ushort type, T? value)
        where T : unmanaged
    {
        if (value is { } present)
        {
            writer.PutValue(type, present);
        }
    }

    internal static void PutOptional(this NetlinkWriter writer, ushort type, string? value)
    {
        if (value is not null)
        {
            writer.PutString(type, value);
        }
    }

    internal static void PutUnlessZero(this NetlinkWriter writer, ushort type, uint value)
    {
        if (value != 0)
        {
            writer.Put(type, value);
        }
    }

    internal static void PutFlag(this NetlinkWriter writer, ushort type, bool isSet)
    {
        if (isSet)
        {
            writer.PutFlag(type);
        }
    }

    internal static void PutRaw(this NetlinkWriter writer, in RawAttribute attribute) =>
        writer.Put(attribute.IsNested ? (ushort)(attribute.Type | NetlinkConstants.NLA_F_NESTED) : attribute.Type, attribute.Value.Span);

    internal static void PutRaw(this NetlinkWriter writer, ValueList<RawAttribute> attributes)
    {
        foreach (RawAttribute attribute in attributes.Span)
        {
            writer.PutRaw(attribute);
        }
    }
}
