namespace SwarmNet.Gossip.Tables;

/// <summary>networkdb's <c>BulkSyncMessage</c>: whole tables. Ours have the networks' joins before the entries, so that none is refused for its owner.</summary>
internal static class BulkSync
{
    public const int TimeField = 1;
    public const int UnsolicitedField = 2;
    public const int NodeField = 3;
    public const int NetworksField = 4;
    public const int PayloadField = 5;

    /// <summary>In one message.</summary>
    public const int MaxNetworks = 4096;

    /// <summary>Leaves room for all rows.</summary>
    private const int MaxJoinBytes = 3 << 20;

    public static ReadOnlySpan<byte> Write(TableContext context, IReadOnlyCollection<string> ids, bool isUnsolicited)
    {
        var message = new DbWriter().Begin(DbMessage.BulkSync).Number(TimeField, context.TableClock.Time).Flag(UnsolicitedField, isUnsolicited).Text(NodeField, context.Self.Name);
        foreach (var id in ids)
        {
            message.Text(NetworksField, id);
        }

        message.Open(PayloadField).Begin(DbMessage.Compound);
        var networks = ids.Select(context.Networks.GetValueOrDefault).OfType<Network>().ToList();
        foreach (var network in networks)
        {
            foreach (var attachment in network.Peers.Items.TakeWhile(_ => message.Length < MaxJoinBytes).Prepend(network.Own))
            {
                message.TryAdd(context.Writer.NetworkEvent(attachment, !network.Unheard.Contains(attachment)));
            }
        }

        // Who has missed a leave would keep that node's entries until a push/pull, which in a large pool is rare.
        var known = ids.Select(context.Self.Attachments.GetValueOrDefault)
            .Concat(networks.SelectMany(network => context.Peers.Values.Select(peer => peer.Attachments.GetValueOrDefault(network.Id))));
        foreach (var left in known.Where(attachment => attachment?.ReapAt > context.Now).TakeWhile(_ => message.Length < MaxJoinBytes))
        {
            message.TryAdd(context.Writer.NetworkEvent(left!));
        }

        foreach (var row in networks.SelectMany(network => network.Tables.Values).SelectMany(table => table.Values))
        {
            if (!message.TryAdd(context.Writer.TableEvent(row, context.Now)))
            {
                GossipTelemetry.Dropped("TablesFull");
            }
        }

        return message.Finish();
    }
}
