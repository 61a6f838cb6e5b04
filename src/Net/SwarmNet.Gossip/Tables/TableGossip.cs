using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>Rounds of gossip within networks: one packet to a few of each one's nodes. What is queued while there is nobody waits.</summary>
internal sealed class TableGossip(TableContext context, SyncQuestions questions) : IScheduled
{
    /// <summary>With so many changes waiting, streams are the faster way.</summary>
    private const int MaxQueued = 500;

    private readonly HashSet<Network> _busy = [];
    private DbWriter _packet = new() { Limit = context.Swim.Outbox.MaxUserBytes };
    private TimeSpan _nextRound;

    public bool IsQuiet => _busy.Count == 0;

    public TimeSpan Due => IsQuiet ? TimeSpan.MaxValue : _nextRound;

    /// <summary>False when it fits no packet, or too much is waiting.</summary>
    public bool TryAdd(Row row, bool isUpdate)
    {
        row.Network.Backlog.Change(context.Now);
        if (row.Network.Changes.Count >= MaxQueued || row.Bytes + DbWriter.OverheadBytes > _packet.Limit)
        {
            return false;
        }

        row.Network.Changes.Add((row.Table, row.Entry.Key), context.Writer.TableEvent(row, context.Now, isUpdate));
        Wake(row.Network);
        return true;
    }

    /// <summary>Also false in a burst: a round carries one packet. The more peers there are to open a stream to, the more rounds are worth waiting for.</summary>
    public bool TryAddOwn(Row row, bool isUpdate)
    {
        var (network, round) = (row.Network, context.Profile.GossipInterval);
        var sentBy = (network.OwnSentBy > context.Now ? network.OwnSentBy : context.Now) + (round * row.Bytes / _packet.Limit);
        if (sentBy - context.Now > round * Math.Max(4, network.Peers.Count / 4) || !TryAdd(row, isUpdate))
        {
            return false;
        }

        network.OwnSentBy = sentBy;
        return true;
    }

    public void Wake(Network network) => _busy.Add(network);

    public void Forget(Network network) => _busy.Remove(network);

    public void Tick()
    {
        foreach (var network in _busy)
        {
            if (HasWork(network))
            {
                _nextRound = context.Now + context.Profile.GossipInterval;
                Send(network);
                if (network.Backlog.TryBeginComparison(context))
                {
                    questions.Sync(network, 1);
                }
            }

            if (!HasWork(network))
            {
                _busy.Remove(network);
            }
        }
    }

    private static bool HasWork(Network network) => network.Peers.Count > 0 && network.Joins.Count + network.Changes.Count > 0;

    private void Send(Network network)
    {
        _packet.Begin(DbMessage.Compound);
        network.Joins.Fill(ref _packet, context.Profile.RetransmitMultiplier);
        network.Changes.Fill(ref _packet, context.Profile.Transmissions(network.Peers.Count + 1));
        var packet = _packet.Finish();
        for (var i = Math.Min(context.Profile.GossipNodes, network.Peers.Count); i > 0; i--)
        {
            context.Swim.Outbox.SendUser(network.Peers.Next(context.Random).Peer.Member, packet);
        }
    }
}
