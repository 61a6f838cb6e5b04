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

    /// <summary>Ours: a table event without a value, whose type is a serial number.</summary>
    ReceiptRequest = 100,

    /// <summary>Ours: a node event whose type is that number.</summary>
    Receipt = 101,

    /// <summary>Ours: digests of tables. See <see cref="Tables.Comparison"/>.</summary>
    Comparison = 102,
}
