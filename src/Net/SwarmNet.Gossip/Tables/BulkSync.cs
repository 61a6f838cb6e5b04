namespace SwarmNet.Gossip.Tables;

/// <summary>
/// networkdb's <c>BulkSyncMessage</c>: the tables of some networks. Ours have the networks' joins before the entries, so that none is
/// refused for its owner. Between members that compare digests it may hold only some buckets, and comes in pages if it is large.
/// </summary>
internal sealed class BulkSync(TableContext context, bool isUnsolicited)
{
    public const int TimeField = 1;
    public const int UnsolicitedField = 2;
    public const int NodeField = 3;
    public const int NetworksField = 4;
    public const int PayloadField = 5;

    /// <summary>Ours. In a question, the buckets that are wanted of a network, after its <see cref="NetworksField"/>.</summary>
    public const int BucketsField = 100;

    /// <summary>Ours. A page that is not the last names its networks here, so it is taken for neither a question nor an answer.</summary>
    public const int UnfinishedField = 101;

    /// <summary>In one message.</summary>
    public const int MaxNetworks = 4096;

    /// <summary>Leaves room for the 16 MiB of rows that Docker Engines and earlier releases take in one message.</summary>
    private const int MaxJoinBytes = 3 << 20;
    private const int PageBytes = 2 << 20;

    private (int Sent, int Count) _pages;

    /// <summary>What is to be sent, by the network's id.</summary>
    public Dictionary<string, BucketSet> Parts { get; } = [];

    public bool IsFinished => _pages.Sent > 0 && _pages.Sent == _pages.Count;

    public ReadOnlySpan<byte> NextPage(Peer receiver)
    {
        var networks = Parts.Keys.Select(context.Networks.GetValueOrDefault).OfType<Network>().ToList();
        if (_pages.Sent == 0)
        {
            _pages.Count = TableDigests.AreUnderstoodBy(receiver) ? 1 + (networks.SelectMany(Rows).Sum(row => row.Bytes) / PageBytes) : 1;
        }

        var page = _pages.Sent++;
        var message = new DbWriter().Begin(DbMessage.BulkSync).Number(TimeField, context.TableClock.Time)
            .Flag(UnsolicitedField, isUnsolicited && IsFinished).Text(NodeField, context.Self.Name);
        foreach (var (id, buckets) in Parts)
        {
            message.Text(IsFinished ? NetworksField : UnfinishedField, id);
            if (isUnsolicited && IsFinished && !buckets.Bits.IsEmpty)
            {
                message.Bytes(BucketsField, buckets.Bits);
            }
        }

        // The first page says who is there. Only the last may say whose entries the receiver now has.
        message.Open(PayloadField).Begin(DbMessage.Compound);
        foreach (var network in networks)
        {
            var peers = page == 0 || IsFinished ? network.Peers.Items.Where(IsWanted) : [];
            foreach (var attachment in peers.TakeWhile(_ => message.Length < MaxJoinBytes).Prepend(network.Own))
            {
                message.TryAdd(context.Writer.NetworkEvent(attachment, IsFinished && !network.Unheard.Contains(attachment)));
            }
        }

        // Who has missed a leave would keep that node's entries until a push/pull, which in a large pool is rare.
        var known = Parts.Keys.Select(context.Self.Attachments.GetValueOrDefault)
            .Concat(networks.SelectMany(network => context.Peers.Values.Select(peer => peer.Attachments.GetValueOrDefault(network.Id))));
        foreach (var left in known.Where(one => one?.ReapAt > context.Now && IsWanted(one)).TakeWhile(_ => message.Length < MaxJoinBytes))
        {
            message.TryAdd(context.Writer.NetworkEvent(left!));
        }

        foreach (var row in networks.SelectMany(Rows).Where(row => _pages.Count == 1 || (uint)(row.Place >> 32) % _pages.Count == page))
        {
            if (!message.TryAdd(context.Writer.TableEvent(row, context.Now)))
            {
                GossipTelemetry.Dropped("TablesFull");
            }
        }

        return message.Finish();
    }

    private bool IsWanted(Attachment attachment) => Parts[attachment.NetworkId].Contains(attachment.Peer.Member.Key);

    private IEnumerable<Row> Rows(Network network)
    {
        var (rows, buckets) = (network.Tables.Values.SelectMany(table => table.Values), Parts[network.Id]);
        return buckets.Bits.IsEmpty ? rows : rows.Where(row => buckets.Contains(row.Place));
    }
}
