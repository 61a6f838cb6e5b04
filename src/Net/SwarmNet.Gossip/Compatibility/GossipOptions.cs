namespace SwarmNet.Gossip;

public sealed partial record GossipOptions
{
    /// <summary>The same as <see cref="Name"/>.</summary>
    [Obsolete("Use Name.")]
    public string NodeName { get => Name; init => Name = value; }

    /// <summary>Sets <see cref="Keyring"/>: AES keys of 16, 24 or 32 bytes, the primary first.</summary>
    [Obsolete("Use Keyring.")]
    public IReadOnlyList<byte[]> Keys { get => field ?? []; init => (field, Keyring) = (value, new(value)); }

    /// <summary>The same as <see cref="DelegateVersion"/>.</summary>
    [Obsolete("Use DelegateVersion.")]
    public GossipVersion Version { get => DelegateVersion; init => DelegateVersion = value; }

    /// <summary>Sets <see cref="Profile"/>.</summary>
    [Obsolete("Use Profile.")]
    public GossipTimers Timers { get => field ?? new(); init => (field, Profile) = (value, value.ToProfile()); }

    /// <summary>Whether a node from <see cref="GossipNode.StartAsync"/> has tables.</summary>
    [Obsolete("Use NetworkDb.Start for a node with tables, and GossipNode.Start for one without.")]
    public bool Tables { get; init; } = true;

    /// <summary>
    /// Whether a node from <see cref="GossipNode.StartAsync"/> replaces an earlier process at its address. The other members keep the
    /// entries of that process until <see cref="GossipNode.EndResumeAsync"/>, for 30 seconds at most. It overrides <see cref="Meta"/>.
    /// </summary>
    [Obsolete("Announce the restart in Meta, and let the other members call NetworkDb.Hold and NetworkDb.Release.")]
    public bool IsResuming { get; init; }

    /// <summary>Seeds the node's random choices; null for a random seed.</summary>
    [Obsolete("Leave it unset: the timing of the network makes a run unrepeatable anyway.")]
    public int? Seed { get => RandomSeed; init => RandomSeed = value; }

    /// <summary>The clock of the protocol's timers. The timeouts of TCP exchanges use the system clock.</summary>
    [Obsolete("Use a Profile with short intervals in tests.")]
    public TimeProvider TimeProvider { get => Clock; init => Clock = value; }

    internal int? RandomSeed { get; private init; }

    internal TimeProvider Clock { get; private init; } = TimeProvider.System;
}
