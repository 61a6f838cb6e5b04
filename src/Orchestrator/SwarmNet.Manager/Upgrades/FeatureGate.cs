using Google.Protobuf;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Upgrades;

/// <summary>
/// Keeps one invariant: the leader stores only features that all affected nodes understand. A change waits for the nodes that are too
/// old, and a node that is too old for what is stored cannot come in. Nodes that are down count, because they may return. Pure.
/// </summary>
/// <remarks>The required level follows from the stored objects, so a host can go back as long as no newer feature is in use.</remarks>
public static class FeatureGate
{
    /// <summary>One sentence for each feature that is in use although a member is too old for it; earlier releases allowed that.</summary>
    public static IEnumerable<string> Violations(StoreView view) =>
        from feature in InUse(view)
        let nodes = Lagging(view, feature)
        where nodes.Count > 0
        select $"the swarm uses {feature.Name}, which needs feature level {feature.Level}; too old for that: {Describe(nodes)}";

    /// <summary>Why a feature cannot be used yet and what to do; null when it can.</summary>
    internal static string? Obstacle(StoreView view, ClusterFeature feature)
    {
        if (Lagging(view, feature) is not { Count: > 0 } nodes)
        {
            return null;
        }

        var remedy = nodes.Exists(node => FeatureLevel.Of(node) == FeatureLevel.DockerEngine)
            ? "run this version of SwarmNet on them, or remove them from the swarm"
            : "upgrade them, or remove them from the swarm";
        return $"{feature.Name} needs feature level {feature.Level} on {Whom(feature)}, and waits for {Describe(nodes)}: {remedy}";
    }

    /// <summary>Refuses a change that begins to use a feature too early, or that promotes a node which is too old.</summary>
    /// <param name="view">The store with the change in it.</param>
    /// <param name="before">The object before the change; null for a new one.</param>
    /// <param name="after">The object after the change; null for a removed one.</param>
    internal static void CheckChange(StoreView view, IMessage? before, IMessage? after)
    {
        foreach (var feature in UsedBy(view, after).Except(UsedBy(view, before)))
        {
            Require(view, feature);
        }

        if (before is Node { Spec.DesiredRole: NodeRole.Worker } worker && after is Node { Spec.DesiredRole: NodeRole.Manager }
            && FeatureLevel.Of(worker) is not FeatureLevel.DockerEngine and var level
            && Missing(view, level, isManager: true) is { } missing)
        {
            throw Refuse.Precondition($"node {Describe([worker])} is too old to be a manager: {Uses(missing)}. Upgrade it first.");
        }
    }

    /// <summary>Refuses unless all affected nodes understand the feature.</summary>
    internal static void Require(StoreView view, ClusterFeature feature)
    {
        if (Obstacle(view, feature) is { } obstacle)
        {
            throw Refuse.Precondition(obstacle);
        }
    }

    /// <summary>Why a host cannot join; null when it can. <paramref name="announced"/> is 0 for earlier releases and Docker Engines.</summary>
    internal static string? RefusalOfJoin(StoreView view, uint announced, NodeRole role)
    {
        var isManager = role == NodeRole.Manager;

        // A worker that announces nothing gets the benefit of the doubt: its first session tells what it is. A manager votes before that.
        var level = announced > 0 ? announced : isManager ? FeatureLevel.First : FeatureLevel.Second;
        if (Missing(view, level, isManager) is not { } missing)
        {
            return null;
        }

        var alternative = announced == 0 && missing.Level <= FeatureLevel.Second ? ", or join as a worker and promote the node" : "";
        return $"This host is too old for the swarm: {Uses(missing)}. Install the managers' version of SwarmNet on it{alternative}.";
    }

    /// <summary>Why a node cannot open a session; null when it can. A member that was too old already is tolerated, and reported.</summary>
    /// <param name="view">The store.</param>
    /// <param name="stored">The node as it is stored.</param>
    /// <param name="description">What it now says of itself.</param>
    internal static string? RefusalOfSession(StoreView view, Node stored, NodeDescription? description)
    {
        var level = FeatureLevel.Of(new Node { Description = description ?? stored.Description, ManagerStatus = stored.ManagerStatus });
        var isNew = stored.Description?.Engine is null;
        return description is not null && (isNew || level < FeatureLevel.Of(stored)) && Missing(view, level, IsManager(stored)) is { } missing
            ? $"This node is too old for the swarm: {Uses(missing)}. Install the managers' version of SwarmNet on it."
            : null;
    }

    private static string Uses(ClusterFeature feature) =>
        $"the swarm uses {feature.Name}, which needs feature level {feature.Level} on {Whom(feature)}";

    private static string Whom(ClusterFeature feature) => feature.Scope == FeatureScope.Managers ? "every manager" : "every node";

    private static ClusterFeature? Missing(StoreView view, uint level, bool isManager) => level >= FeatureLevel.Current ? null
        : InUse(view).Where(feature => !feature.Admits(level, isManager)).MaxBy(feature => feature.Level);

    private static IEnumerable<ClusterFeature> InUse(StoreView view) => view.Clusters.All.Concat<IMessage>(view.Networks.All)
        .Concat(view.Services.All).Concat(view.Nodes.All).Concat(view.Secrets.All).Concat(view.Configs.All)
        .SelectMany(value => UsedBy(view, value)).Distinct();

    private static IEnumerable<ClusterFeature> UsedBy(StoreView view, IMessage? value) =>
        view.Features.SelectMany(feature => feature.Uses(value)).Concat(ClusterFeature.UsedBy(value));

    private static List<Node> Lagging(StoreView view, ClusterFeature feature) =>
        [.. view.Nodes.All.Where(node => !feature.Admits(FeatureLevel.Of(node), IsManager(node)))];

    // A Docker Engine that was promoted never becomes a Raft member.
    private static bool IsManager(Node node) => node.ManagerStatus is not null
        || (node.Spec?.DesiredRole == NodeRole.Manager && FeatureLevel.Of(node) != FeatureLevel.DockerEngine);

    private static string Describe(List<Node> nodes) => Wording.List(
        nodes.Select(node => FeatureLevel.Of(node) is var level && level == FeatureLevel.DockerEngine
            ? $"{Wording.Name(node)} (Docker Engine)"
            : $"{Wording.Name(node)} (level {level})"),
        most: 8);
}
