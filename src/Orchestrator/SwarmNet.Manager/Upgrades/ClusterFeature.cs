using Google.Protobuf;
using Google.Protobuf.Collections;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Files;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Upgrades;

/// <summary>Something that a stored object can use, and that nodes below a <see cref="FeatureLevel"/> would mishandle.</summary>
/// <param name="Name">The feature in a sentence, such as "a root rotation".</param>
/// <param name="Level">The level that has it.</param>
/// <param name="Scope">The nodes that must have that level.</param>
internal sealed record ClusterFeature(string Name, uint Level, FeatureScope Scope)
{
    /// <summary>The log entries of a new version leave out the data of the old one, which the first release takes for empty.</summary>
    public static ClusterFeature FileVersions { get; } = new("a new version of a secret or config", FeatureLevel.Second, FeatureScope.Managers);

    public static ClusterFeature Grants { get; } = new("an access grant", FeatureLevel.Second, FeatureScope.Managers);

    public static ClusterFeature GrantedSecrets { get; } = new("a grant with secrets", FeatureLevel.Deployments, FeatureScope.Managers);

    public static ClusterFeature ExternalCa { get; } = new("an external CA", FeatureLevel.Second, FeatureScope.Managers);

    public static ClusterFeature RootRotation { get; } = new("a root rotation", FeatureLevel.Second, FeatureScope.SwarmNetNodes);

    public static ClusterFeature LargerIngress { get; } = new("an extended ingress network", FeatureLevel.Announced, FeatureScope.AllNodes);

    /// <summary>Earlier releases would run its tasks without it.</summary>
    public static ClusterFeature Bridges { get; } = new("a swarm-scoped bridge network", FeatureLevel.Bridges, FeatureScope.SwarmNetNodes);

    public static ClusterFeature WireGuard { get; } = new("WireGuard", FeatureLevel.WireGuard, FeatureScope.AllNodes);

    /// <summary>An earlier leader would drop the addresses by which such a node reaches all others.</summary>
    public static ClusterFeature WireGuardOverIPv6 { get; } =
        new("WireGuard to a node with only IPv6", FeatureLevel.WireGuardOverIPv6, FeatureScope.Managers);

    /// <summary>An earlier leader would roll it out at once.</summary>
    public static ClusterFeature HeldUpdate { get; } = new("an update that waits", FeatureLevel.Deployments, FeatureScope.Managers);

    /// <summary>What a stored object uses of the core. <see cref="ManagerFeature.Uses"/> adds the rest.</summary>
    public static IEnumerable<ClusterFeature> UsedBy(IMessage? value) => value switch
    {
        Cluster cluster => Of(cluster),
        Service service => OfLabels(service.Spec?.Annotations?.Labels).Concat(OfLabels(service.Spec?.Task?.Container?.Labels))
            .Concat(Reconcile.ServiceStates.IsOnHold(service) ? [HeldUpdate] : []),
        Node { Wireguard.Host.IsIpv6Only: true } node => [WireGuardOverIPv6, .. OfLabels(node.Spec?.Annotations?.Labels)],
        Node node => OfLabels(node.Spec?.Annotations?.Labels),
        Network network when IngressGrowth.HasGrown(network) => [LargerIngress],
        Network { Spec.DriverConfig.Name: "bridge" } network when !Control.NetworkRules.IsPredefined(network) => [Bridges],
        _ when StoredFile.Of(value) is { } file && (file.IsSuperseded || file.Number > 1) => [FileVersions],
        _ => [],
    };

    /// <summary>Whether a node of this level and role can be a member while the feature is in use.</summary>
    public bool Admits(uint level, bool isManager) => level >= Level || Scope switch
    {
        FeatureScope.Managers => !isManager,
        FeatureScope.SwarmNetNodes => level == FeatureLevel.DockerEngine,
        _ => false,
    };

    private static IEnumerable<ClusterFeature> Of(Cluster cluster)
    {
        (bool IsUsed, ClusterFeature Feature)[] features =
        [
            (cluster.Grants.Count > 0, Grants),
            (cluster.Grants.Any(grant => grant.Secrets.Count > 0), GrantedSecrets),
            (cluster.Spec?.CaConfig?.ExternalCas.Count > 0, ExternalCa),
            (cluster.RootCa?.RootRotation is not null, RootRotation),
            (cluster.WireguardPhase != WireGuardPhase.Off
                || KnownLabels.WireGuard.TextIn(cluster.Spec?.Annotations?.Labels) == "true", WireGuard),
        ];
        return features.Where(entry => entry.IsUsed).Select(entry => entry.Feature).Concat(OfLabels(cluster.Spec?.Annotations?.Labels));
    }

    private static IEnumerable<ClusterFeature> OfLabels(MapField<string, string>? labels)
    {
        foreach (var (name, text) in labels ?? [])
        {
            // Any manager can become the leader, and a leader ignores the labels that it does not know.
            if (LabelRegistry.Find(name)?.Level is > FeatureLevel.First and var level)
            {
                yield return new($"the label {name}", level, FeatureScope.Managers);
            }

            // A node fails a task with a duration that it cannot read.
            if (LabelRegistry.Find(name)?.Portable(text) is { } portable && portable != text)
            {
                yield return new($"a newer spelling of {name}={portable}", FeatureLevel.Announced, FeatureScope.SwarmNetNodes);
            }
        }
    }
}
