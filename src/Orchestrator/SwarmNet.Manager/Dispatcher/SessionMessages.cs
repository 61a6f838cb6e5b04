using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>What a node is told about itself and the swarm.</summary>
internal static class SessionMessages
{
    private const long ManagerWeight = 10;

    /// <summary>
    /// The message for a node; null when it must not be sent: the node is gone, or no manager's address is known. A stock engine forgets every
    /// manager that is not in the list, and saves that.
    /// </summary>
    public static SessionMessage? Build(StoreView view, string nodeId, string sessionId)
    {
        if (view.Nodes.Get(nodeId) is not { } node || view.Cluster is not { } cluster)
        {
            return null;
        }

        var message = new SessionMessage { SessionId = sessionId, Node = node, RootCa = cluster.RootCa.CaCert };
        message.NetworkBootstrapKeys.AddRange(cluster.NetworkBootstrapKeys);
        message.Managers.AddRange(view.Managers.Where(manager => manager.ManagerStatus.Addr.Length > 0).Select(manager =>
            new WeightedPeer { Peer = new Peer { NodeId = manager.Id, Addr = manager.ManagerStatus.Addr }, Weight = ManagerWeight }));
        return message.Managers.Count > 0 ? message : null;
    }

    /// <summary>Whether the node should hear about it: what it reported itself, its status and versions do not count.</summary>
    public static bool Differ(SessionMessage before, SessionMessage after, IReadOnlyList<ManagerFeature> features)
        => !before.Managers.Equals(after.Managers)
            || !before.NetworkBootstrapKeys.Equals(after.NetworkBootstrapKeys)
            || before.HeartbeatsAsked != after.HeartbeatsAsked
            || !before.RootCa.Equals(after.RootCa)
            || !before.Node.Attachments.Equals(after.Node.Attachments)
            || (!ReferenceEquals(before.Node, after.Node) && !Stable(before.Node, features).Equals(Stable(after.Node, features)));

    private static Node Stable(Node node, IReadOnlyList<ManagerFeature> features)
    {
        var stable = SharedParts.WithoutAttachments(node);
        stable.Meta = null;
        stable.Status = null;
        stable.Description = null;
        stable.Outages.Clear();
        foreach (var feature in features)
        {
            feature.ClearReported(stable);
        }

        return stable;
    }
}
