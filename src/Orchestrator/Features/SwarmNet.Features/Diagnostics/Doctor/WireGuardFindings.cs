using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.WireGuard;
using SwarmNet.Overlay.WireGuard;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What the doctor says of WireGuard. Pure.</summary>
internal static class WireGuardFindings
{
    public static IEnumerable<Finding> OfSwitch(StoreView view)
    {
        var isWanted = WireGuardFeature.IsWanted(view.Cluster?.Spec);
        if (WireGuardSwitch.Lagging(view).Select(Wording.Name).ToList() is [_, ..] names)
        {
            yield return new(
                Finding.Warning,
                "wireguard",
                "",
                $"WireGuard is not yet {(isWanted ? "on" : "off")} everywhere; the swarm waits for {Finding.Names(names)}",
                "this takes some seconds; if it lasts, fix the other findings of those nodes");
        }
    }

    /// <summary>Null unless these paths lead through the tunnel.</summary>
    public static string? RemedyFor(PathGroup group) => group.Paths.All(path => path.From.Node.Wireguard?.Phase >= WireGuardPhase.Send)
        ? $"allow {PeerMeshOptions.DefaultPort}/udp to the nodes that are not behind NAT, and on every node all input from the link "
            + PeerMeshOptions.DefaultLinkName
        : null;

    /// <summary>Workers have chosen these texts.</summary>
    public static List<NodeWireGuardPaths>? PathsOf(IEnumerable<ExaminedNode> nodes) => nodes
        .Where(node => node.End?.WireGuardPaths is not null)
        .Select(node => new NodeWireGuardPaths(
            NodeAnswer.Sentence(node.Name),
            [
                .. node.End!.WireGuardPaths!.OfType<WireGuardPath>().Take(NodeProbes.MaxPeers).Select(path => path with
                {
                    NodeID = NodeAnswer.Sentence(path.NodeID),
                    Node = NodeAnswer.Sentence(path.Node),
                    State = NodeAnswer.Sentence(path.State),
                    Via = NodeAnswer.Sentence(path.Via),
                }),
            ]))
        .ToList() is [_, ..] all ? all : null;
}
