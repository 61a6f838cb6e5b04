namespace SwarmNet.Gossip.Tables;

/// <summary>An own entry for which receipts are awaited.</summary>
/// <param name="Serial">Never given to another one.</param>
/// <param name="Row">The entry as it was at the beginning; a later version counts too.</param>
/// <param name="Missing">Those who have sent none.</param>
internal sealed record Delivery(ulong Serial, Row Row, HashSet<Peer> Missing)
{
    /// <summary>Ends with the last receipt.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
