using Google.Protobuf;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Upgrades;

namespace SwarmNet.Features.Policy;

/// <summary>The parts of a network policy that nodes of earlier releases would mishandle.</summary>
internal static class PolicyLevels
{
    /// <summary>A node that cannot read one list applies no further change of its policy.</summary>
    private static ClusterFeature EgressExceptions { get; } =
        new("an egress list with internet or except:", FeatureLevel.PolicyLimits, FeatureScope.SwarmNetNodes);

    /// <summary>The client's node decides too, and an earlier release would deny it.</summary>
    private static ClusterFeature NetworkClients { get; } =
        new($"a network's label {KnownLabels.AcceptFrom}", FeatureLevel.PolicyLimits, FeatureScope.SwarmNetNodes);

    /// <summary>It holds for every task, so a node that cannot enforce it could run none.</summary>
    private static ClusterFeature EgressLimit { get; } =
        new("a limit on the swarm's egress", FeatureLevel.PolicyLimits, FeatureScope.AllNodes);

    private static ClusterFeature Isolation { get; } =
        new($"the label {KnownLabels.Isolate}", KnownLabels.Isolate.Level, FeatureScope.Managers);

    public static IEnumerable<ClusterFeature> UsedBy(IMessage? value) => value switch
    {
        Cluster cluster when KnownLabels.EgressLimit.TextIn(cluster.Spec?.Annotations?.Labels) is not null => [EgressLimit],
        Network network when KnownLabels.AcceptFrom.TextIn(network.Spec?.Annotations?.Labels) is not null => [NetworkClients],
        Network network when StoreView.HoldsPolicy(network) => [Isolation],
        Service service when HasExceptions(KnownLabels.EgressTo.TextIn(service.Spec?.Annotations?.Labels) ?? "") => [EgressExceptions],
        _ => [],
    };

    private static bool HasExceptions(string list) =>
        list.Contains("internet", StringComparison.Ordinal) || list.Contains("except:", StringComparison.Ordinal);
}
