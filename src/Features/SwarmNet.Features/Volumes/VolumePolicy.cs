using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>What a task does when the node with its data cannot take it.</summary>
internal enum PolicyKind
{
    Anywhere,
    Stay,
    Follow,

    /// <summary>The tasks of a global service never change nodes.</summary>
    Global,
}

/// <summary>Where a service's policy comes from.</summary>
internal enum PolicySource
{
    Default,
    Swarm,

    /// <summary>A service whose volume it shares.</summary>
    Neighbour,

    /// <summary>Its own label, or its standby copies.</summary>
    Service,
}

/// <summary>The <c>swarmnet.volume-policy</c> that is in force for a service. Pure.</summary>
/// <param name="Kind">The policy.</param>
/// <param name="Source">Who has chosen it. <see cref="KeptVolumes"/> says what the default covers.</param>
internal readonly record struct VolumePolicy(PolicyKind Kind, PolicySource Source)
{
    public bool IsDefault => Source == PolicySource.Default && Stays;

    /// <summary>Whether tasks wait for the node with their data.</summary>
    public bool Stays => Kind is PolicyKind.Stay or PolicyKind.Follow;

    /// <summary>Whether volumes move with their tasks. As the swarm's label, <c>follow</c> skips replicas that share a volume.</summary>
    public bool Follows { get; private init; }

    /// <summary>Whether the service would follow without its neighbour too. Only then may its move stop others.</summary>
    public bool LeadsMoves { get; private init; }

    public static VolumePolicy Of(StoreView view, ServiceSpec spec)
    {
        var own = WithoutNeighbours(view, spec);
        var policy = own.Source == PolicySource.Service ? own : OfNeighbours(view, spec) ?? own;
        var follows = policy.Kind == PolicyKind.Follow && (policy.IsDefault || VolumeUse.SharedByReplicas(spec) is null);
        return policy with { Follows = follows, LeadsMoves = follows && own.Kind == PolicyKind.Follow };
    }

    /// <summary>The policy that a label names; null without one.</summary>
    public static PolicyKind? LabelOf(Annotations? owner) =>
        KnownLabels.VolumePolicy.TextIn(owner?.Labels) is { } text && Enum.TryParse<PolicyKind>(text, ignoreCase: true, out var kind)
            ? kind
            : null;

    public override string ToString() => Wording.Of(Stays ? Kind : PolicyKind.Anywhere);

    private static VolumePolicy WithoutNeighbours(StoreView view, ServiceSpec spec)
    {
        var (own, ofSwarm) = (LabelOf(spec.Annotations), LabelOf(view.Cluster?.Spec?.Annotations));
        var kind = own ?? ofSwarm ?? PolicyKind.Follow;
        if (spec is not { Global: null, GlobalJob: null })
        {
            return new(kind == PolicyKind.Anywhere ? kind : PolicyKind.Global, PolicySource.Service);
        }

        // Standby copies need a task that waits for its data.
        if (KnownLabels.VolumeCopyEvery.TextIn(spec.Annotations?.Labels) is not null)
        {
            return new(kind == PolicyKind.Anywhere ? PolicyKind.Stay : kind, PolicySource.Service);
        }

        return new(kind, own is not null ? PolicySource.Service : ofSwarm is not null ? PolicySource.Swarm : PolicySource.Default);
    }

    /// <summary>A service without a label, such as a sidecar, has the policy of a service whose volume it shares.</summary>
    private static VolumePolicy? OfNeighbours(StoreView view, ServiceSpec spec)
    {
        if (VolumeUse.NamesOf(spec).ToHashSet() is not { Count: > 0 } names || VolumeUse.SharedByReplicas(spec) is not null)
        {
            return null;
        }

        // Stay wins over follow.
        var kinds =
            from service in view.Services.All
            let other = service.Spec
            let policy = WithoutNeighbours(view, other)
            where policy is { Source: PolicySource.Service, Stays: true } && other.Annotations.Name != spec.Annotations?.Name
            where KnownLabels.OneOffOf.TextIn(other.Annotations.Labels) is null
            where names.Overlaps(VolumeUse.NamesOf(other)) && !VolumeCopy.AreApart(view, spec, other)
            select (PolicyKind?)policy.Kind;
        return kinds.Min() is { } kind ? new(kind, PolicySource.Neighbour) : null;
    }
}
