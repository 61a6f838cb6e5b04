using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Reads <c>swarmnet.volume-policy</c>: what a task does when the node with its volume cannot take it.</summary>
internal static class VolumePolicy
{
    /// <summary>The service's label, else the swarm's; null if neither names a policy.</summary>
    public static string? Named(StoreView view, ServiceSpec spec) =>
        KnownLabels.VolumePolicy.TextIn(spec.Annotations?.Labels)
            ?? KnownLabels.VolumePolicy.TextIn(view.Cluster?.Spec?.Annotations?.Labels);

    /// <summary>Whether tasks wait for the node with their volume.</summary>
    public static bool Stays(StoreView view, ServiceSpec spec) => Named(view, spec) is not (null or "anywhere");

    /// <summary>Whether volumes move with their tasks. As the swarm's default, it skips replicas that share a volume.</summary>
    public static bool Follows(StoreView view, ServiceSpec spec) => Named(view, spec) == "follow" && SharedVolume(spec) is null;

    /// <summary>
    /// A volume that several replicas mount under one name, so that none of them can take it along; null if there is none.
    /// </summary>
    public static string? SharedVolume(ServiceSpec spec) => spec.Replicated?.Replicas > 1 || spec.ReplicatedJob?.MaxConcurrent > 1
        ? VolumeUse.Of(spec).Find(use => !use.IsPerSlot)?.Name
        : null;
}
