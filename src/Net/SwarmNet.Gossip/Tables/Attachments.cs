using System.Text;

namespace SwarmNet.Gossip.Tables;

/// <summary>Who is on which network.</summary>
internal sealed class Attachments(TableContext context, RowStore rows, TableGossip gossip, Pushes pushes, SyncQuestions questions)
{
    /// <summary>Networks that this node leaves because others say that it is on them.</summary>
    private const int MaxDenied = 1024;

    private static readonly TimeSpan s_leavingLife = RowStore.TombstoneLife + TimeSpan.FromSeconds(25);

    /// <summary>One push/pull holds all, beside the members.</summary>
    private readonly Quota _quota = new(14 << 20, 2 << 20);

    public void Join(string id)
    {
        GossipOptions.Within(Encoding.UTF8.GetByteCount(id), 1, Network.MaxIdBytes, "The length of the network's id in bytes");
        if (!context.Networks.ContainsKey(id))
        {
            var own = context.Self.Attachments[id] = context.Self.Attachments.GetValueOrDefault(id) ?? new(context.Self, id);
            (own.ReapAt, context.Networks[id]) = (null, new(own));
            Announce(own);
            foreach (var attachment in context.Peers.Values.Select(peer => peer.Attachments.GetValueOrDefault(id)).OfType<Attachment>())
            {
                Index(attachment);
            }
        }
    }

    public void Leave(string id)
    {
        if (context.Networks.Remove(id, out var network))
        {
            network.Own.ReapAt = context.Now + s_leavingLife;
            Announce(network.Own);
            rows.Remove(network.Tables.Values.SelectMany(table => table.Values));
            gossip.Forget(network);
            pushes.Forget(network);
            questions.Forget(network);
        }
    }

    public void Hear(in DbEvent change, Source source)
    {
        var time = context.NetworkClock.Witness(change.Time);
        if (change.Type is not (DbEvent.Join or DbEvent.Leave) || !Network.IsId(change.Network) || context.Find(change.Node) is not { } peer)
        {
            return;
        }

        var (known, network) = (peer.Attachments.Find(change.Network), context.Networks.Find(change.Network));
        if (peer == context.Self)
        {
            if (known is null && change.Type == DbEvent.Join && peer.Attachments.Count < MaxDenied)
            {
                // From before this node was restarted under its name.
                var id = Encoding.UTF8.GetString(change.Network);
                Announce(peer.Attachments[id] = new(peer, id) { ReapAt = context.Now + s_leavingLife });
            }
            else if (time > known?.Time)
            {
                context.NetworkClock.Overtake(change.Time);
                Refute(known, network);
            }

            return;
        }

        if ((known ?? (change.Type == DbEvent.Join && peer.IsActive ? Add(peer, change.Network) : null)) is not { } attachment)
        {
            return;
        }

        if (known is null || time > known.Time)
        {
            // Each call to a failed node renews the caller's times, which is news to nobody.
            var isNews = source == Source.Gossip || (source != Source.Answer && known?.IsLeaving != (change.Type == DbEvent.Leave));
            (attachment.Time, attachment.ReapAt) = (time, change.Type == DbEvent.Leave ? context.Now + s_leavingLife : null);
            rows.Remove(attachment.IsLeaving ? attachment.Rows : []);

            // Of a node that joins just now nothing was missed, and it must not be asked by all.
            Index(attachment, isHeard: source is Source.Gossip or Source.Push && network is { IsSettled: true } && (network.Refused & Network.BitOf(change.Node)) == 0);
            if (isNews)
            {
                PassOn(attachment);
            }
        }

        if (change.IsHeard && source is Source.Offer or Source.Answer && time >= attachment.Time)
        {
            network?.HearOf(attachment);
        }
    }

    /// <summary>Makes it a peer of its network, or none, after it or its node has changed.</summary>
    public void Index(Attachment attachment, bool isHeard = false)
    {
        if (!context.Networks.TryGetValue(attachment.NetworkId, out var network))
        {
            return;
        }

        if (attachment.IsLeaving || !attachment.Peer.IsActive)
        {
            network.Peers.Remove(attachment);
            network.Unheard.Remove(attachment);
        }
        else if (!network.Peers.Contains(attachment))
        {
            (attachment.Unanswered, attachment.IsWanted) = (default, false);
            network.Peers.Add(attachment);
            if (!isHeard)
            {
                network.Unheard.Add(attachment);
            }

            gossip.Wake(network);
            pushes.Wake(network);
            questions.Wake(network);
        }
    }

    /// <summary>Removes its rows, and fetches again what may have lost against them.</summary>
    public void Empty(Attachment attachment)
    {
        rows.Remove(attachment.Rows);
        if (attachment.Rival is { } rival && context.Networks.TryGetValue(attachment.NetworkId, out var network) && network.Peers.Contains(rival))
        {
            questions.Want(network, rival);
        }

        attachment.Rival = null;
    }

    /// <summary>One that is no peer of a network and has no rows.</summary>
    public void Remove(Attachment attachment)
    {
        if (attachment.Peer.Attachments.Remove(attachment.NetworkId) && attachment.Peer != context.Self)
        {
            _quota.Add(attachment.Peer.Name, -Bytes(attachment.Peer, Encoding.UTF8.GetByteCount(attachment.NetworkId)));
        }
    }

    /// <summary>A <c>NetworkPushPull</c>. It goes through all attachments, so this is also where old ones end.</summary>
    public byte[] LocalState(bool isJoin)
    {
        foreach (var own in context.Self.Attachments.Values.Where(_ => isJoin))
        {
            // The other side may remember us from before: our attachments must be news to it.
            own.Time = context.NetworkClock.Next();
        }

        // Receivers take the state for a join at this time. One as new as the goodbye would make them ignore that; 0 is never news.
        var state = new DbWriter().Begin(DbMessage.PushPull).Number(1, context.Self.IsLeaving ? 0 : context.NetworkClock.Time).Text(3, context.Self.Name);
        foreach (var attachment in context.Peers.Values.Where(peer => !peer.IsDropped).Prepend(context.Self).SelectMany(peer => peer.Attachments.Values))
        {
            if (attachment.ReapAt <= context.Now)
            {
                Remove(attachment);
            }
            else
            {
                state.Open(2).Text(1, attachment.NetworkId).Number(2, attachment.Time).Text(3, attachment.Peer.Name).Flag(4, attachment.IsLeaving).Close();
            }
        }

        return state.Finish().ToArray();
    }

    public void Merge(ReadOnlySpan<byte> state, ReadOnlySpan<byte> sender)
    {
        // A newcomer need not tell a pool who is on its networks.
        var isNewcomer = _quota.IsEmpty;
        for (ProtoReader entries = new(state); entries.Next(2);)
        {
            var entry = entries.Bytes;
            DbEvent change = new() { Network = entry.Bytes(1), Time = entry.Number(2), Node = entry.Bytes(3), Type = entry.Number(4) == 0 ? DbEvent.Join : DbEvent.Leave };
            Hear(change, isNewcomer && !change.Node.SequenceEqual(sender) ? Source.Answer : Source.Offer);
        }
    }

    /// <summary>What one takes in a push/pull.</summary>
    private static int Bytes(Peer peer, int idBytes) => 24 + peer.Member.Utf8Name.Length + idBytes;

    private Attachment? Add(Peer peer, ReadOnlySpan<byte> id)
    {
        if (!_quota.Fits(peer.Name, Bytes(peer, id.Length)))
        {
            GossipTelemetry.Dropped("AttachmentsFull");
            context.OverflowedAt = context.Networks.Find(id) is null ? context.OverflowedAt : context.Now;
            return null;
        }

        _quota.Add(peer.Name, Bytes(peer, id.Length));
        Attachment attachment = new(peer, Encoding.UTF8.GetString(id));
        return peer.Attachments[attachment.NetworkId] = attachment;
    }

    /// <summary>Whoever believed that this node left has dropped its entries.</summary>
    private void Refute(Attachment own, Network? network)
    {
        Announce(own);
        if (network is not null)
        {
            pushes.AddAll(network);
        }
    }

    private void Announce(Attachment own)
    {
        own.Time = context.NetworkClock.Next();
        PassOn(own);
    }

    private void PassOn(Attachment attachment)
    {
        var message = context.Writer.NetworkEvent(attachment);
        context.Swim.Outbox.Broadcast(message, attachment);
        if (context.Networks.TryGetValue(attachment.NetworkId, out var network))
        {
            network.Joins.Add(attachment, message);
            gossip.Wake(network);
        }
    }
}
