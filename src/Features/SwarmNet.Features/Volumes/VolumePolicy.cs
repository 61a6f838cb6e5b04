using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Reads <c>swarmnet.volume-policy</c>: what a task does when the node with its volume cannot take it.</summary>
internal static class VolumePolicy
{
    /// <summary>The service's label; null if it has none.</summary>
    public static string? Own(ServiceSpec spec) => KnownLabels.VolumePolicy.TextIn(spec.Annotations?.Labels);

    /// <summary>The service's label, else the swarm's; null if neither names a policy. Standby copies need at least <c>stay</c>.</summary>
    public static string? Named(StoreView view, ServiceSpec spec) =>
        (Own(spec) ?? KnownLabels.VolumePolicy.TextIn(view.Cluster?.Spec?.Annotations?.Labels)) is var named
        && named is null or "anywhere" && HasStandbys(spec) ? "stay" : named;

    /// <summary>The policy in force. A service without a label, such as a sidecar, has that of a service whose volume it shares.</summary>
    public static string? Of(StoreView view, ServiceSpec spec) => Asked(view, spec) ?? Inherited(view, spec) ?? Named(view, spec);

    /// <summary>Whether tasks wait for the node with their volume.</summary>
    public static bool Stays(StoreView view, ServiceSpec spec) => Of(view, spec) is not (null or "anywhere");

    /// <summary>Whether volumes move with their tasks. As the swarm's default, it skips replicas that share a volume.</summary>
    public static bool Follows(StoreView view, ServiceSpec spec) => Of(view, spec) == "follow" && SharedVolume(spec) is null;

    /// <summary>Whether a service that waits for its data has written to this copy.</summary>
    public static bool Protects(StoreView view, NodeVolume volume) => volume.Users.Concat(volume.LeftBy)
        .Any(slot => WriterOf(view, slot) is { } service && Stays(view, service.Spec));

    /// <summary>Whether a service that waits for its data mounts this name.</summary>
    public static bool Protects(StoreView view, string name) =>
        view.Services.All.Any(service => VolumeUse.NamesOf(service.Spec).Contains(name) && Stays(view, service.Spec));

    /// <summary>Whether constraints keep two services on different nodes, so that their volumes of one name are independent.</summary>
    public static bool AreApart(StoreView view, ServiceSpec one, ServiceSpec other) =>
        !view.Nodes.All.Any(node => VolumeCopy.Allows(one, node) && VolumeCopy.Allows(other, node))
        && Array.TrueForAll([one, other], spec => view.Nodes.All.Any(node => VolumeCopy.Allows(spec, node)));

    /// <summary>
    /// A volume that several replicas mount under one name, so that none of them can take it along; null if there is none.
    /// </summary>
    public static string? SharedVolume(ServiceSpec spec) =>
        (spec.Replicated?.Replicas > 1 || spec.ReplicatedJob?.MaxConcurrent > 1) && !VolumeUse.SharesCopies(spec)
            ? VolumeUse.Of(spec).Find(use => !use.IsPerSlot)?.Name
            : null;

    private static bool HasStandbys(ServiceSpec spec) => KnownLabels.VolumeCopyEvery.TextIn(spec.Annotations?.Labels) is not null;

    private static string? Asked(StoreView view, ServiceSpec spec) => HasStandbys(spec) ? Named(view, spec) : Own(spec);

    private static string? Inherited(StoreView view, ServiceSpec spec)
    {
        if (VolumeUse.NamesOf(spec).ToHashSet() is not { Count: > 0 } names || SharedVolume(spec) is not null)
        {
            return null;
        }

        var policies = view.Services.All.Select(service => service.Spec)
            .Where(other => Asked(view, other) is "stay" or "follow" && other.Annotations.Name != spec.Annotations?.Name
                && names.Overlaps(VolumeUse.NamesOf(other)) && !AreApart(view, spec, other))
            .Select(other => Asked(view, other)).ToList();
        return policies.Contains("stay") ? "stay" : policies.FirstOrDefault();
    }

    /// <summary>A one-off command writes in slot 0 of its service, which need not be deployed.</summary>
    private static Service? WriterOf(StoreView view, string slot)
    {
        var name = slot[..slot.LastIndexOf('.')];
        var service = view.Services.FindByName(name);
        if (service is not null || !slot.EndsWith(".0", StringComparison.Ordinal))
        {
            return service;
        }

        return view.Services.All.FirstOrDefault(job => KnownLabels.OneOffOf.TextIn(job.Spec.Annotations.Labels) == name);
    }
}
