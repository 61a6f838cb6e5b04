using System.Net;

namespace SwarmNet.Netlink;

/// <summary>
/// Takes attributes out of a list by their types, which are below 64, and gives what nobody took as <see cref="Rest"/>: a decoder that is
/// written with it loses nothing. Pass it by reference.
/// </summary>
internal ref struct AttributePicker
{
    private readonly NetlinkAttributeReader _attributes;
    private readonly ulong _present;
    private ulong _taken;

    internal AttributePicker(NetlinkAttributeReader attributes)
    {
        _attributes = attributes;
        while (attributes.TryRead(out NetlinkAttribute attribute))
        {
            _present |= Bit(attribute.Type);
        }

        Malformed = attributes.Malformed;
    }

    /// <summary>The list has bad bytes, or a value that was asked for is too short or no address.</summary>
    internal bool Malformed { readonly get; set; }

    internal bool TryTake(ushort type, out NetlinkAttribute attribute)
    {
        _taken |= Bit(type);
        attribute = default;
        return (_present & Bit(type)) != 0 && _attributes.TryFind(type, out attribute);
    }

    /// <summary>Looks at one without taking it; its value is empty when it is not there.</summary>
    internal readonly NetlinkAttribute Peek(ushort type) =>
        (_present & Bit(type)) != 0 && _attributes.TryFind(type, out NetlinkAttribute attribute) ? attribute : default;

    /// <summary>A host-endian number or a struct; null when it is not there.</summary>
    internal T? Take<T>(ushort type)
        where T : unmanaged
    {
        if (!TryTake(type, out NetlinkAttribute attribute))
        {
            return null;
        }

        Malformed |= !attribute.TryRead(out T value);
        return value;
    }

    internal ushort? TakeBigEndian16(ushort type) => Take<short>(type) is { } value ? (ushort)IPAddress.NetworkToHostOrder(value) : null;

    internal uint? TakeBigEndian32(ushort type) => Take<int>(type) is { } value ? (uint)IPAddress.NetworkToHostOrder(value) : null;

    /// <summary>A u8 that is 1 or 0.</summary>
    internal bool? TakeBool(ushort type) => Take<byte>(type) is { } value ? value != 0 : null;

    /// <summary>An attribute whose presence is the information.</summary>
    internal bool TakeFlag(ushort type) => TryTake(type, out _);

    internal string? TakeString(ushort type) => TryTake(type, out NetlinkAttribute attribute) ? attribute.GetString() : null;

    /// <summary>The value; empty when it is not there.</summary>
    internal ReadOnlySpan<byte> TakeBytes(ushort type) => TryTake(type, out NetlinkAttribute attribute) ? attribute.Value : default;

    /// <summary>The attributes inside; none when it is not there.</summary>
    internal NetlinkAttributeReader TakeNested(ushort type) => new(TakeBytes(type));

    internal IPAddress? TakeAddress(ushort type)
    {
        if (!TryTake(type, out NetlinkAttribute attribute))
        {
            return null;
        }

        Malformed |= attribute.Value.Length is not (4 or 16);
        return attribute.Value.Length is 4 or 16 ? new IPAddress(attribute.Value) : null;
    }

    /// <summary>Keeps padding, counters and the like out of <see cref="Rest"/>.</summary>
    internal void Drop(params ReadOnlySpan<ushort> types)
    {
        foreach (ushort type in types)
        {
            _taken |= Bit(type);
        }
    }

    /// <summary>Keeps settings out of <see cref="Rest"/> that the kernel lists also when nobody has made them.</summary>
    internal void DropZeros(params ReadOnlySpan<ushort> types)
    {
        foreach (ushort type in types)
        {
            _taken |= Peek(type).Value.ContainsAnyExcept((byte)0) ? 0 : Bit(type);
        }
    }

    /// <summary>What was neither taken nor dropped so far, in its order.</summary>
    internal readonly ValueList<RawAttribute> Rest()
    {
        List<RawAttribute>? rest = null;
        NetlinkAttributeReader attributes = _attributes;
        while (attributes.TryRead(out NetlinkAttribute attribute))
        {
            if ((_taken & Bit(attribute.Type)) == 0)
            {
                (rest ??= []).Add(new RawAttribute(attribute.Type, ValueList.Create(attribute.Value), attribute.IsNested));
            }
        }

        return rest is null ? default : new ValueList<RawAttribute>([.. rest]);
    }

    private static ulong Bit(ushort type) => type < 64 ? 1ul << type : 0;
}
