using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Upgrades;

/// <summary>Nodes that describe themselves as each release does.</summary>
internal static class Releases
{
    public static Node Node(string id, uint level, bool isManager = false)
    {
        var node = Specs.ReadyNode(id);
        Run(node, level);
        if (isManager)
        {
            (node.Role, node.Spec.DesiredRole) = (NodeRole.Manager, NodeRole.Manager);
            node.ManagerStatus = new ManagerStatus { RaftId = 1, Reachability = Reachability.Reachable };
        }

        return node;
    }

    public static void Run(Node node, uint level)
    {
        node.Description.Engine.EngineVersion = level switch { 0 => "20.10.24", 1 or 2 => "0.1.0", _ => "0.2.0" };
        node.Description.ScopesPorts = level >= 2;
        (node.Description.FeatureLevel, node.Description.DaemonVersion) = level >= 3 ? (level, "0.2.0") : (0, "");
    }
}
