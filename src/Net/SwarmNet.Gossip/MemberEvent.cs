namespace SwarmNet.Gossip;

/// <summary>What happened to another member.</summary>
public enum MemberEventKind
{
    /// <summary>It is new, or back after it failed or left.</summary>
    Joined,

    /// <summary>It has other metadata.</summary>
    Changed,

    /// <summary>It did not answer a probe, of this node or another.</summary>
    Suspected,

    /// <summary>It refuted a suspicion.</summary>
    Recovered,

    /// <summary>It did not refute in time.</summary>
    Failed,

    /// <summary>It said goodbye.</summary>
    Left,

    /// <summary>It failed or left <see cref="GossipProfile.GossipToTheDead"/> ago, and is listed no more.</summary>
    Forgotten,

    /// <summary>It is not taken in: its name belongs to a member at another address. Told once.</summary>
    Conflict,
}

/// <summary>A change of the membership.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Member">To whom, as it is afterwards.</param>
public readonly record struct MemberEvent(MemberEventKind Kind, Member Member);
