namespace SwarmNet.Gossip;

public readonly partial record struct GossipVersion
{
    /// <summary>The same as <see cref="Min"/>.</summary>
    [Obsolete("Use Min.")]
    public byte DelegateMin { get => Min; init => Min = value; }

    /// <summary>The same as <see cref="Max"/>.</summary>
    [Obsolete("Use Max.")]
    public byte DelegateMax { get => Max; init => Max = value; }

    /// <summary>The same as <see cref="Current"/>.</summary>
    [Obsolete("Use Current.")]
    public byte DelegateCurrent { get => Current; init => Current = value; }
}
