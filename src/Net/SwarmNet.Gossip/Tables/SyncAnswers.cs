using System.Text;
using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>
/// What this node sends in return for others' bulk syncs and comparisons. It answers every bulk sync, and for what was asked: who asks
/// waits for it, 30 s in Docker's engine, and may have joined a network a moment before this node hears of it.
/// </summary>
internal sealed class SyncAnswers(TableContext context) : IScheduled
{
    private const int MaxEarly = 8;

    /// <summary>By name: a newcomer's question is faster than the gossip that says where it is.</summary>
    private readonly OrderedDictionary<string, List<(string Id, BucketSet Buckets)>> _early = [];

    // What has not begun to be sent takes in what the same peer asks for meanwhile.
    private readonly Dictionary<(Peer Peer, bool IsQuestion), BulkSync> _syncs = [];
    private readonly Dictionary<Peer, Dictionary<string, ulong>> _comparisons = [];

    // Without a bulk sync, it is the reply to the peer's comparison.
    private readonly Queue<(Peer Peer, BulkSync? Sync)> _waiting = [];

    public StreamLane Lane { get; } = new(context, "answer", 4);

    public TimeSpan Due => Lane.Due;

    public void Add(ReadOnlySpan<byte> question)
    {
        List<(string Id, BucketSet Buckets)> parts = [];
        for (ProtoReader field = new(question); parts.Count < BulkSync.MaxNetworks && field.Next();)
        {
            if (field.Field == BulkSync.NetworksField && Network.IsId(field.Bytes))
            {
                parts.Add((Encoding.UTF8.GetString(field.Bytes), BucketSet.All));
            }
            else if (field.Field == BulkSync.BucketsField && parts.Count > 0 && context.Networks.ContainsKey(parts[^1].Id))
            {
                parts[^1] = (parts[^1].Id, BucketSet.Read(field.Bytes));
            }
        }

        Answer(question.Bytes(BulkSync.NodeField), parts);
    }

    /// <summary>
    /// A comparison of a node that is not known yet, or about a network that this one is not on, is answered as a question.
    /// </summary>
    public void AddComparison(ReadOnlySpan<byte> question)
    {
        var name = question.Bytes(Comparison.NodeField);
        var peer = context.Peers.Find(name);
        List<(string Id, BucketSet Buckets)> others = [];
        for (ProtoReader part = new(question); others.Count < BulkSync.MaxNetworks && part.Next(Comparison.NetworksField);)
        {
            var id = part.Bytes.Bytes(Comparison.IdField);
            if (peer is { IsActive: true } && context.Networks.Find(id) is { } network)
            {
                if (!_comparisons.TryGetValue(peer, out var totals))
                {
                    _comparisons[peer] = totals = [];
                    Enqueue(peer, null);
                }

                totals[network.Id] = part.Bytes.Number(Comparison.TotalField);
            }
            else if (Network.IsId(id))
            {
                others.Add((Encoding.UTF8.GetString(id), BucketSet.All));
            }
        }

        if (others.Count > 0)
        {
            Answer(name, others);
        }
    }

    /// <summary>Sends a peer the buckets in which a comparison has found the two to differ, and asks for its own.</summary>
    public void Exchange(Peer peer, Network network, BucketSet buckets) => Add(peer, isQuestion: true, [(network.Id, buckets)]);

    /// <summary>There is news of a member.</summary>
    public void Wake(string name)
    {
        if (context.Peers.GetValueOrDefault(name) is { IsActive: true } peer && _early.Remove(name, out var parts))
        {
            Add(peer, isQuestion: false, parts);
        }
    }

    public void Tick()
    {
        Lane.Sleep();
        for (var left = _waiting.Count; left > 0 && !Lane.IsFull; left--)
        {
            var (peer, sync) = _waiting.Dequeue();
            if (peer.IsActive && !Lane.Admits(peer))
            {
                _waiting.Enqueue((peer, sync));
            }
            else if (sync is not null)
            {
                SendPage(peer, sync);
            }
            else if (_comparisons.Remove(peer, out var totals) && peer.IsActive)
            {
                Reply(peer, totals);
            }
        }
    }

    /// <summary>
    /// A node that is receiving a network's tables leaves that network out. The peer would send the same tables, and asks again later.
    /// </summary>
    private void Reply(Peer peer, Dictionary<string, ulong> totals)
    {
        var comparable = totals.Where(total => !(context.Networks.GetValueOrDefault(total.Key)?.ReceivesUntil > context.Now)).ToDictionary();
        if (comparable.Count > 0)
        {
            Lane.Send(peer, Comparison.Reply(context, comparable), SizeOf(comparable.Keys));
        }
    }

    private void SendPage(Peer peer, BulkSync sync)
    {
        foreach (var isQuestion in (ReadOnlySpan<bool>)[false, true])
        {
            _ = _syncs.GetValueOrDefault((peer, isQuestion)) == sync && _syncs.Remove((peer, isQuestion));
        }

        if (peer.IsActive)
        {
            // After a page that fails the rest is not sent, so the last page never arrives without the others.
            Lane.Send(peer, sync.NextPage(peer), SizeOf(sync.Parts.Keys), sync.IsFinished ? null : () => Enqueue(peer, sync));
        }
    }

    private int SizeOf(IEnumerable<string> ids) => ids.Sum(id => context.Networks.GetValueOrDefault(id)?.Size ?? 0);

    private void Answer(ReadOnlySpan<byte> name, List<(string Id, BucketSet Buckets)> parts)
    {
        if (context.Peers.Find(name) is { IsActive: true } peer)
        {
            Add(peer, isQuestion: false, parts);
        }
        else if (Member.IsName(name))
        {
            _early[Encoding.UTF8.GetString(name)] = parts;
            if (_early.Count > MaxEarly)
            {
                _early.RemoveAt(0);
            }
        }
    }

    private void Add(Peer peer, bool isQuestion, List<(string Id, BucketSet Buckets)> parts)
    {
        if (!_syncs.TryGetValue((peer, isQuestion), out var sync))
        {
            _syncs[(peer, isQuestion)] = sync = new(context, isQuestion);
            Enqueue(peer, sync);
        }

        foreach (var (id, buckets) in parts.TakeWhile(_ => sync.Parts.Count < BulkSync.MaxNetworks))
        {
            sync.Parts[id] = buckets;
        }
    }

    private void Enqueue(Peer peer, BulkSync? sync)
    {
        _waiting.Enqueue((peer, sync));
        Lane.Wake();
    }
}
