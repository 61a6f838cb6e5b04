namespace SwarmNet.Netlink;

/// <summary>An attribute for which this package has no property. It is kept as it came, counts when entries are compared, and is written again.</summary>
/// <param name="Type">nla_type without its flag bits.</param>
/// <param name="Value">The value without padding.</param>
/// <param name="IsNested">NLA_F_NESTED.</param>
public readonly record struct RawAttribute(ushort Type, ValueList<byte> Value, bool IsNested = false)
{
    /// <summary>For messages: type and hexadecimal value.</summary>
    public override string ToString() => $"{Type}:{Convert.ToHexStringLower(Value.Span)}";
}
