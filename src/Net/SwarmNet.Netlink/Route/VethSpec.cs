using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A pair of links; each end can be born in a namespace of its own. <see cref="LinkSpec.Master"/> acts on this end only.</summary>
public sealed record VethSpec : LinkSpec
{
    /// <summary>The other end: born down, since the kernel refuses to open an end that has no peer yet.</summary>
    public required VethPeer Peer { get; init; }

    /// <inheritdoc/>
    public override string Kind => "veth";

    internal override void WriteData(NetlinkWriter writer, bool create) => Peer.Write(writer, VETH_INFO_PEER);
}
