using System.Text;
using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>
/// Answers to others' bulk syncs. Always, and for what was asked: who asks waits for it, 30 s in Docker's engine, and may have joined a network a moment before this node hears of it.
/// </summary>
internal sealed class SyncAnswers(TableContext context) : IScheduled
{
    private const int MaxEarly = 8;

    /// <summary>By name: a newcomer's question is faster than the gossip that says where it is.</summary>
    private readonly OrderedDictionary<string, List<string>> _early = [];
    private readonly Dictionary<Peer, HashSet<string>> _asked = [];
    private readonly Queue<Peer> _waiting = [];

    public StreamLane Lane { get; } = new(context, "answer", 4);

    public TimeSpan Due => Lane.Due;

    public void Add(ReadOnlySpan<byte> question)
    {
        List<string> ids = [];
        for (ProtoReader id = new(question); ids.Count < BulkSync.MaxNetworks && id.Next(BulkSync.NetworksField);)
        {
            if (Network.IsId(id.Bytes))
            {
                ids.Add(Encoding.UTF8.GetString(id.Bytes));
            }
        }

        var name = question.Bytes(BulkSync.NodeField);
        if (context.Peers.Find(name) is { IsActive: true } peer)
        {
            Add(peer, ids);
        }
        else if (Member.IsName(name))
        {
            _early[Encoding.UTF8.GetString(name)] = ids;
            if (_early.Count > MaxEarly)
            {
                _early.RemoveAt(0);
            }
        }
    }

    /// <summary>There is news of a member.</summary>
    public void Wake(string name)
    {
        if (context.Peers.GetValueOrDefault(name) is { IsActive: true } peer && _early.Remove(name, out var ids))
        {
            Add(peer, ids);
        }
    }

    public void Tick()
    {
        Lane.Sleep();
        for (var left = _waiting.Count; left > 0 && !Lane.IsFull; left--)
        {
            var peer = _waiting.Dequeue();
            if (peer.IsActive && !Lane.Admits(peer))
            {
                _waiting.Enqueue(peer);
            }
            else if (_asked.Remove(peer, out var ids) && peer.IsActive)
            {
                Lane.Send(peer, BulkSync.Write(context, ids, isUnsolicited: false));
            }
        }
    }

    private void Add(Peer peer, List<string> more)
    {
        if (!_asked.TryGetValue(peer, out var ids))
        {
            _asked[peer] = ids = [];
            _waiting.Enqueue(peer);
        }

        ids.UnionWith(more.TakeWhile(_ => ids.Count < BulkSync.MaxNetworks));
        Lane.Wake();
    }
}
