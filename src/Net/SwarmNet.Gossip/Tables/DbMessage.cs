namespace SwarmNet.Gossip.Tables;

/// <summary>The type in networkdb's envelope, <c>GossipMessage</c>.</summary>
internal enum DbMessage
{
    NetworkEvent = 1,
    TableEvent = 2,
    PushPull = 3,
    BulkSync = 4,
    Compound = 5,
    NodeEvent = 6,
}
