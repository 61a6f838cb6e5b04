using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A link with addresses of its own on top of another one, whose Ethernet address it shares. Its settings are those of all on that link.</summary>
public sealed record IpvlanSpec : LinkSpec
{
    /// <summary>Index of the underlying link, in the namespace of the netlink socket; as listed, in that of <see cref="LinkEntry.LinkNamespaceId"/>.</summary>
    public required int Link { get; init; }

    /// <summary>Where packets are handled.</summary>
    public IpvlanMode Mode { get; init; }

    /// <summary>Who talks to whom; null = as the others on that link, or directly.</summary>
    public IpvlanIsolation? Isolation { get; init; }

    /// <inheritdoc/>
    public override string Kind => "ipvlan";

    internal override int LowerLink => Link;

    internal static IpvlanSpec Read(string name, int link, ref AttributePicker data) => new()
    {
        Name = name,
        Link = link,
        Mode = data.Take<IpvlanMode>(IFLA_IPVLAN_MODE) ?? default,
        Isolation = data.Take<IpvlanIsolation>(IFLA_IPVLAN_FLAGS),
        OtherData = data.Rest(),
    };

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        writer.Put(IFLA_IPVLAN_MODE, (ushort)Mode);
        writer.PutOptional(IFLA_IPVLAN_FLAGS, Isolation);
    }
}
