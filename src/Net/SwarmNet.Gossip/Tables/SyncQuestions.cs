using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tables;

/// <summary>
/// The bulk syncs that this node begins. An answer says whose entries its sender has; a node asks one peer after the other until none is left unheard, which among
/// peers that are up to date takes two. It asks once more for what was on its way meanwhile, and from then on every push/pull interval.
/// </summary>
internal sealed class SyncQuestions(TableContext context) : IScheduled
{
    /// <summary>In gossip intervals: until another peer is asked too, and until the news of a join has gone round.</summary>
    private const int Patience = 5;
    private const int Settling = 10;

    /// <summary>Tables up to this size are sent whole, which takes one exchange where a comparison of digests may take two.</summary>
    public const int SmallSize = 64;
    public const int SmallBytes = 16 << 10;

    private readonly HashSet<Network> _busy = [];
    private TimeSpan _nextRegular = context.Swim.Context.Stagger(context.Profile.PushPullInterval);

    public StreamLane Lane { get; } = new(context, "question", 4);

    public TimeSpan Due => context.Networks.Count > 0 && _nextRegular < Lane.Due ? _nextRegular : Lane.Due;

    public void Wake(Network network)
    {
        _busy.Add(network);
        Lane.Wake();
    }

    public void Forget(Network network) => _busy.Remove(network);

    /// <summary>With so many peers, whoever they are.</summary>
    public void Sync(Network network, int peers)
    {
        network.SyncsWanted = Math.Max(network.SyncsWanted, Math.Min(peers, network.Peers.Count));
        Wake(network);
    }

    /// <summary>With this very peer.</summary>
    public void Want(Network network, Attachment peer)
    {
        peer.IsWanted = true;
        network.Unheard.Add(peer);
        Wake(network);
    }

    /// <summary>A peer's tables have come.</summary>
    public void Heard(Network network, Attachment sender, bool isAnswer)
    {
        sender.IsWanted = false;
        network.Unheard.Remove(sender);
        if (isAnswer && sender.Unanswered.Count > 0)
        {
            sender.Unanswered = default;
            network.AnswersWanted = Math.Max(0, Math.Min(network.AnswersWanted, network.Peers.Count) - 1);

            // When many join at once, the pause lets each answer speak for more of them.
            network.NextQuestion = context.Now + (context.Profile.GossipInterval / 2);
        }

        Wake(network);
    }

    /// <summary>An answer is on its way, so nobody else is asked for a while.</summary>
    public void Wait(Network network, Attachment sender)
    {
        if (sender.Unanswered.Count > 0)
        {
            network.NextQuestion = context.Now + (2 * Patience * context.Profile.GossipInterval);
        }
    }

    /// <summary>
    /// On a slow link, one page takes longer than that while. Each further peer that was asked would send the same tables.
    /// </summary>
    public void Receiving(MemberAddress source)
    {
        foreach (var network in _busy)
        {
            if (network.LastAsked is { } asked && asked.Peer.Member.Address.Host == source.Host)
            {
                Wait(network, asked);
                network.ReceivesUntil = asked.Unanswered.Count > 0 ? network.NextQuestion : network.ReceivesUntil;
            }
        }
    }

    public void Tick()
    {
        if (context.Now >= _nextRegular)
        {
            _nextRegular = context.Now + context.Profile.PushPullInterval;
            foreach (var network in context.Networks.Values)
            {
                network.Refused = 0;
                Sync(network, 1);
            }
        }

        Lane.Sleep();
        _busy.RemoveWhere(network => network.Peers.Count == 0 || Advance(network));
    }

    private static bool AreSmall(List<Network> networks) => networks.Sum(network => network.Size) <= SmallSize
        && networks.SelectMany(network => network.Tables.Values).Sum(table => table.Values.Sum(row => row.Bytes)) <= SmallBytes;

    private static bool WantsAnybody(Network network) => network.AnswersWanted + network.SyncsWanted > 0;

    /// <summary>True when nothing is left to do.</summary>
    private bool Advance(Network network)
    {
        network.SettlesAt ??= network.IsSynced ? context.Now + (Settling * context.Profile.GossipInterval) : null;
        if (network is { IsSettled: false, SettlesAt: { } time } && Lane.HasCome(time))
        {
            (network.IsSettled, network.SyncsWanted) = (true, Math.Max(1, network.SyncsWanted));
        }

        if (network.IsSynced && network.SyncsWanted == 0)
        {
            return network.IsSettled;
        }

        if (!Lane.IsFull && Lane.HasCome(network.NextQuestion))
        {
            if ((Choose(network.Unheard) ?? (WantsAnybody(network) ? Choose(network.Peers) : null)) is { } chosen)
            {
                Ask(chosen.Peer);
            }

            Lane.HasCome(context.Now + (Patience * context.Profile.GossipInterval));
        }

        return false;
    }

    private Attachment? Choose(RandomSet<Attachment> peers)
    {
        for (var left = peers.Count; left > 0; left--)
        {
            if (peers.Next(context.Random) is { Peer.Member.State: MemberState.Alive } next && Lane.HasCome(next.Unanswered.Until) && Lane.Admits(next.Peer))
            {
                return next;
            }
        }

        return null;
    }

    /// <summary>For all networks in which it can help.</summary>
    private void Ask(Peer peer)
    {
        var patience = Patience * context.Profile.GossipInterval;
        List<Network> networks = [];
        foreach (var (id, attachment) in peer.Attachments)
        {
            if (networks.Count < BulkSync.MaxNetworks && !attachment.IsLeaving && context.Networks.TryGetValue(id, out var network) && network.NextQuestion <= context.Now
                && (WantsAnybody(network) || network.Unheard.Contains(attachment)))
            {
                networks.Add(network);
                network.LastAsked = attachment;
                (network.NextQuestion, network.SyncsWanted) = (context.Now + patience, Math.Max(0, network.SyncsWanted - 1));
                attachment.Unanswered = (Math.Min(attachment.Unanswered.Count + 1, 5), context.Now + (patience * (1 << attachment.Unanswered.Count)));
            }
        }

        if (TableDigests.AreUnderstoodBy(peer) && !AreSmall(networks))
        {
            networks.ForEach(network => peer.Attachments[network.Id].OwesDigests = true);
            Lane.Send(peer, Comparison.Question(context, networks));
            return;
        }

        BulkSync sync = new(context, isUnsolicited: true);
        networks.ForEach(network => sync.Parts[network.Id] = BucketSet.All);
        Lane.Send(peer, sync.NextPage(peer));
    }
}
