using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>Virtual routing and forwarding: the links whose master it is are routed by a table of their own.</summary>
public sealed record VrfSpec : LinkSpec
{
    /// <summary>The routing table, not 0.</summary>
    public required uint Table { get; init; }

    /// <inheritdoc/>
    public override string Kind => "vrf";

    internal static VrfSpec Read(string name, ref AttributePicker data) => new() { Name = name, Table = data.Take<uint>(IFLA_VRF_TABLE) ?? 0, OtherData = data.Rest() };

    internal override void WriteData(NetlinkWriter writer, bool create) => writer.Put(IFLA_VRF_TABLE, Table);
}
