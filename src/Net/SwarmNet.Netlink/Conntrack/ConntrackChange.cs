namespace SwarmNet.Netlink.Conntrack;

/// <summary>What <see cref="ConntrackBatch.UpdateFlow"/> changes; null = it stays. Addresses and ports of a flow cannot be changed.</summary>
public readonly record struct ConntrackChange
{
    /// <summary>The flow's mark, in the bits of <see cref="MarkMask"/>.</summary>
    public uint? Mark { get; init; }

    /// <summary>Bits of the mark that are changed; null = all.</summary>
    public uint? MarkMask { get; init; }

    /// <summary>Seconds from now until it is forgotten.</summary>
    public uint? TimeoutSeconds { get; init; }

    /// <summary>
    /// Bits that are set: <see cref="ConntrackStatus.SeenReply"/>, <see cref="ConntrackStatus.Assured"/>, <see cref="ConntrackStatus.FixedTimeout"/>.
    /// The kernel clears none, and answers EBUSY when the flow has got one of the first two that is neither here nor in the status that was read.
    /// </summary>
    public uint StatusSet { get; init; }

    /// <summary>As <see cref="ConntrackFlow.TcpState"/>.</summary>
    public byte? TcpState { get; init; }

    /// <summary>
    /// For a TCP flow of which some packets bypass tracking: segments outside the window are accepted from now on, and what is known of
    /// acknowledgements is forgotten.
    /// </summary>
    public bool StopsWindowTracking { get; init; }
}
