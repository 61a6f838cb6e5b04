namespace SwarmNet.Gossip.Tables;

/// <summary>
/// The message <see cref="DbMessage.Comparison"/>. A question has one digest for each network. Its reply has the buckets of each network
/// that differs, and no digest for the others.
/// </summary>
internal static class Comparison
{
    public const int ReplyField = 2;
    public const int NodeField = 3;
    public const int NetworksField = 4;

    // The fields of each network.
    public const int IdField = 1;
    public const int TotalField = 2;
    public const int BucketsField = 3;

    public static ReadOnlySpan<byte> Question(TableContext context, IEnumerable<Network> networks)
    {
        var message = new DbWriter().Begin(DbMessage.Comparison).Text(NodeField, context.Self.Name);
        foreach (var network in networks)
        {
            message.Open(NetworksField).Text(IdField, network.Id).Number(TotalField, TableDigests.Total(network)).Close();
        }

        return message.Finish();
    }

    public static ReadOnlySpan<byte> Reply(TableContext context, Dictionary<string, ulong> totals)
    {
        var message = new DbWriter().Begin(DbMessage.Comparison).Flag(ReplyField, true).Text(NodeField, context.Self.Name);
        foreach (var (id, total) in totals)
        {
            if (context.Networks.TryGetValue(id, out var network))
            {
                message.Open(NetworksField).Text(IdField, id)
                    .Bytes(BucketsField, TableDigests.Total(network) == total ? [] : TableDigests.Buckets(network)).Close();
            }
        }

        return message.Finish();
    }
}
