using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.WireGuard;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What the doctor says of WireGuard. Pure.</summary>
internal static class WireGuardFindings
{
    public static IEnumerable<Finding> OfClearText(StoreView view) =>
        ClearText.Exposure(view) is var (text, remedy) ? [new(Finding.Error, "wireguard", "", text, remedy)] : [];

    public static IEnumerable<Finding> OfSwitch(StoreView view)
    {
        var isWanted = WireGuardFeature.IsWanted(view.Cluster?.Spec);
        if (WireGuardSwitch.Lagging(view).Select(Wording.Name).ToList() is [_, ..] names)
        {
            yield return new(
                Finding.Warning,
                "wireguard",
                "",
                $"WireGuard is not yet {(isWanted ? "on" : "off")} everywhere; the swarm waits for {Wording.Names(names)}",
                "this takes some seconds; if it lasts, fix the other findings of those nodes");
        }
    }

    /// <summary>Null unless these paths lead through the tunnel. A node that has just joined may not have told its phase yet.</summary>
    public static string? RemedyFor(PathGroup group) =>
        group.Paths.All(path => SendsThroughTunnel(path.From) || SendsThroughTunnel(path.To)) ? WireGuardProblems.OpenPort : null;

    /// <summary>Null unless the gossip of these nodes leads through the tunnel.</summary>
    public static string? GossipRemedyFor(IEnumerable<ExaminedNode> nodes) =>
        nodes.Any(SendsThroughTunnel) ? WireGuardProblems.OpenPort : null;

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

    private static bool SendsThroughTunnel(ExaminedNode node) => node.Node.Wireguard?.Phase >= WireGuardPhase.Send;
}
