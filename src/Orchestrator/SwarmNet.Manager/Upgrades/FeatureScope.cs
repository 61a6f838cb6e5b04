namespace SwarmNet.Manager.Upgrades;

/// <summary>The nodes that must understand a <see cref="ClusterFeature"/>.</summary>
internal enum FeatureScope
{
    Managers,

    /// <summary>Managers and workers, except Docker Engines, which have the feature from SwarmKit.</summary>
    SwarmNetNodes,

    /// <summary>Every node. A Docker Engine cannot be a member.</summary>
    AllNodes,
}
