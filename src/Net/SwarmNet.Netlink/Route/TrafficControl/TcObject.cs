using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What queueing disciplines, classes and filters (tc(8)) share. Each is set and listed as the same record.</summary>
public abstract record TcObject
{
    private protected TcObject()
    {
    }

    /// <summary>Interface index.</summary>
    public required int Link { get; init; }

    /// <summary>Kind as tc(8) names it.</summary>
    public abstract string Kind { get; }

    /// <summary>TCA_* attributes without a property: size tables, shared blocks.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>Options of its kind without a property.</summary>
    public ValueList<RawAttribute> OtherOptions { get; init; }

    private protected virtual bool HasOptions => true;

    /// <summary>Writes the header and the attributes that say which object is meant.</summary>
    internal abstract void WriteIdentity(NetlinkWriter writer);

    internal void Write(NetlinkWriter writer)
    {
        WriteIdentity(writer);
        if (HasOptions || OtherOptions.Count > 0)
        {
            int options = writer.BeginNested(TCA_OPTIONS);
            WriteOptions(writer);
            writer.PutRaw(OtherOptions);
            writer.EndNested(options);
        }

        writer.PutRaw(Other);
    }

    private protected virtual void WriteOptions(NetlinkWriter writer)
    {
    }

    /// <summary>Opens a message of one of the three; false when it is none.</summary>
    private protected static bool TryOpen(
        scoped in NetlinkMessage message, ushort type, out tcmsg header, out string kind, out AttributePicker attributes)
    {
        attributes = new AttributePicker(message.Attributes<tcmsg>());
        attributes.Drop(TCA_STATS, TCA_XSTATS, TCA_PAD, TCA_HW_OFFLOAD, TCA_EXT_WARN_MSG);
        kind = attributes.TakeString(TCA_KIND) ?? "";
        return message.TryReadHeader(out header) && message.Type == type && kind.Length > 0 && !attributes.Malformed;
    }
}
