namespace SwarmNet.Overlay.Policy;

/// <summary>How full one of a policy's tables of flows is. A full table evicts the flows that have been idle longest.</summary>
/// <param name="Count">The flows of guarded endpoints that have neither ended nor expired.</param>
/// <param name="Capacity">The most that it holds.</param>
public readonly record struct FlowTableUsage(int Count, int Capacity)
{
    /// <summary>Whether it evicts flows, or soon will. The kernel begins before the last entry is taken.</summary>
    public bool IsFull => Count >= Capacity * 0.9;
}
