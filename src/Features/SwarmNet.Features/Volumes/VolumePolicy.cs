using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Reads <c>swarmnet.volume-policy</c>: what a task does when the node with its volume cannot take it.</summary>
internal static class VolumePolicy
{
    /// <summary>The service's label; null if it has none.</summary>
    public static string? Own(ServiceSpec spec) => KnownLabels.VolumePolicy.TextIn(spec.Annotations?.Labels);

    /// <summary>The service's label, else the swarm's; null if neither names a policy.</summary>
    public static string? Named(StoreView view, ServiceSpec spec) =>
        (Own(spec) ?? KnownLabels.VolumePolicy.TextIn(view.Cluster?.Spec?.Annotations?.Labels), HasStandbys(spec)) switch
        {
            // Standby copies need a task that waits for its data.
            (null, true) => Default(view, spec) ?? "stay",
            ("anywhere", true) => "stay",
            var (named, _) => named,
        };

    /// <summary>The policy of a service for which nobody has named one; null while an upgrade is under way.</summary>
    public static string? Default(StoreView view, ServiceSpec spec) =>
        spec is { Global: null, GlobalJob: null } && SafeDefaults.AreOn(view) ? "follow" : null;

    /// <summary>The policy in force. A service without a label, such as a sidecar, has that of a service whose volume it shares.</summary>
    public static string? Of(StoreView view, ServiceSpec spec) => Chosen(view, spec) ?? Default(view, spec);

    /// <summary>Whether nobody has chosen a policy. <see cref="KeptVolumes"/> says what the default covers.</summary>
    public static bool IsDefault(StoreView view, ServiceSpec spec) => Default(view, spec) is not null && Chosen(view, spec) is null;

    /// <summary>Whether tasks wait for the node with their data.</summary>
    public static bool Stays(StoreView view, ServiceSpec spec) => Of(view, spec) is not (null or "anywhere");

    /// <summary>Whether volumes move with their tasks. As the swarm's label, it skips replicas that share a volume.</summary>
    public static bool Follows(StoreView view, ServiceSpec spec) =>
        IsDefault(view, spec) || (Of(view, spec) == "follow" && SharedVolume(spec) is null);

    /// <summary>Whether a service has <c>follow</c> by itself, and not from a neighbour. Only then may its move stop others.</summary>
    public static bool LeadsMoves(StoreView view, ServiceSpec spec) => (Named(view, spec) ?? Default(view, spec)) == "follow";

    /// <summary>Whether a slot that waits for its data has written to this copy.</summary>
    public static bool Protects(StoreView view, NodeVolume volume) => volume.Users.Concat(volume.LeftBy).Any(slot =>
        WriterOf(view, slot)?.Spec is { } spec && Stays(view, spec) && !IsLoose(view, spec, volume, slot));

    /// <summary>Whether a copy is only that of further replicas, which may start without it.</summary>
    public static bool IsLoose(StoreView view, NodeVolume volume) => volume is { Keepers.Count: 0, Users.Count: > 0 }
        && volume.Users.All(slot => WriterOf(view, slot)?.Spec is { } spec && IsLoose(view, spec, volume, slot));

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

    private static bool IsLoose(StoreView view, ServiceSpec spec, NodeVolume volume, string slot) =>
        IsDefault(view, spec) && !KeptVolumes.IsKeptByDefault(spec, volume, slot);

    private static string? Chosen(StoreView view, ServiceSpec spec) => Asked(view, spec) ?? Inherited(view, spec) ?? Named(view, spec);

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
                && KnownLabels.OneOffOf.TextIn(other.Annotations.Labels) is null
                && names.Overlaps(VolumeUse.NamesOf(other)) && !AreApart(view, spec, other))
            .Select(other => Asked(view, other)).ToList();
        return policies.Contains("stay") ? "stay" : policies.FirstOrDefault();
    }

    /// <summary>A one-off command writes in slot 0 of its service, which need not be deployed.</summary>
    private static Service? WriterOf(StoreView view, string slot)
    {
        var name = VolumeUse.ServiceOf(slot);
        var service = view.Services.FindByName(name);
        if (service is not null || !slot.EndsWith(".0", StringComparison.Ordinal))
        {
            return service;
        }

        return view.Services.All.FirstOrDefault(job => KnownLabels.OneOffOf.TextIn(job.Spec.Annotations.Labels) == name);
    }
}
