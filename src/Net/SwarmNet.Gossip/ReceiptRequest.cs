namespace SwarmNet.Gossip;

/// <summary>A member waits in <see cref="NetworkDb.DeliverAsync"/> to hear that this node has acted on an entry. The tables here have it already, unless they are not attached to its network.</summary>
/// <param name="From">The entry's owner.</param>
/// <param name="NetworkId">The entry's network.</param>
/// <param name="Serial">By which its owner knows the receipt.</param>
public sealed record ReceiptRequest(Member From, string NetworkId, ulong Serial);
