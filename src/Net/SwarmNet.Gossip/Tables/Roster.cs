using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tables;

/// <summary>The other nodes: who is here, what becomes of the entries of one that is not, and the attempts to reach the failed.</summary>
internal sealed class Roster(TableContext context, RowStore rows, Attachments attachments) : IScheduled
{
    /// <summary>Beyond so many nodes, the one that has failed longest ago is forgotten.</summary>
    private const int MaxNodes = 10_000;

    /// <summary>About so many nodes of a large pool try a failed one in a second.</summary>
    private const double Callers = 8;

    private static readonly TimeSpan s_failedLife = TimeSpan.FromHours(24);

    private readonly Dictionary<MemberAddress, HashSet<Peer>> _byAddress = [];
    private readonly Dictionary<MemberAddress, TimeSpan> _heldUntil = [];
    private readonly Dictionary<Peer, TimeSpan> _failedSince = [];

    public TimeSpan Due { get; private set; } = TimeSpan.MaxValue;

    public void Announce(bool isLeaving)
    {
        (context.Self.Time, context.Self.IsLeaving) = (context.NetworkClock.Next(), isLeaving);
        PassOn(context.Self);
    }

    public void Hear(MemberEvent change)
    {
        // Another name at the own address is what ran here before; others will find it dead.
        var member = change.Member;
        if (change.Kind == MemberEventKind.Conflict || member.Address == context.Self.Member.Address)
        {
            return;
        }

        if (context.Peers.TryGetValue(member.Name, out var peer))
        {
            Unlist(peer);
        }
        else if (!member.IsLive)
        {
            return;
        }
        else
        {
            if (context.Peers.Count >= MaxNodes && _failedSince.Count > 0)
            {
                Forget(_failedSince.MinBy(failed => failed.Value).Key);
            }

            context.Peers[member.Name] = peer = new(member);
        }

        peer.Member = member;
        peer.IsLeaving &= change.Kind != MemberEventKind.Joined;
        peer.IsReplaced &= change.Kind is not (MemberEventKind.Joined or MemberEventKind.Recovered);
        var here = _byAddress[member.Address] = _byAddress.GetValueOrDefault(member.Address) ?? [];
        here.Add(peer);

        // The name that had the address does not answer: its stream was late, and the one that it put out is the successor.
        if (change.Kind == MemberEventKind.Failed && !peer.IsReplaced && here.FirstOrDefault(other => other is { IsReplaced: true, Member.State: MemberState.Alive }) is { } successor)
        {
            successor.IsReplaced = false;
            Apply(successor);
        }

        // News comes in any order: of two names at one address the old one is that which does not answer.
        if (here.Any(other => other is { IsReplaced: false, Member.State: MemberState.Alive }))
        {
            Replace(here.Where(other => other != peer && other.Member.State != MemberState.Alive));
            peer.IsReplaced |= member.State != MemberState.Alive;
        }

        Apply(peer);
    }

    public void Hear(in DbEvent change)
    {
        var time = context.NetworkClock.Witness(change.Time);
        if (change.Type is not (DbEvent.Join or DbEvent.Leave) || context.Find(change.Node) is not { } peer || time <= peer.Time)
        {
            return;
        }

        peer.Time = time;
        if (peer == context.Self)
        {
            // Not from us: what we say later overrules it.
            context.NetworkClock.Overtake(change.Time);
            Announce(peer.IsLeaving);
        }
        else if (peer.IsLeaving != (change.Type == DbEvent.Leave))
        {
            peer.IsLeaving = !peer.IsLeaving;
            PassOn(peer);
            Apply(peer);
        }
    }

    /// <summary>It has sent a stream itself, so the address is its own.</summary>
    public void HasSpoken(Peer peer)
    {
        if (peer.Member.State == MemberState.Alive)
        {
            peer.IsReplaced = false;
            Apply(peer);
            Replace(_byAddress[peer.Member.Address].Where(other => other != peer));
        }
    }

    public void Hold(MemberAddress address, TimeSpan time)
    {
        _heldUntil.TryAdd(address, context.Now + time);
        Schedule(_heldUntil[address]);
    }

    public void Release(MemberAddress address)
    {
        if (_heldUntil.Remove(address))
        {
            _byAddress.GetValueOrDefault(address)?.ToList().ForEach(Apply);
        }
    }

    public void Tick()
    {
        Due = TimeSpan.MaxValue;
        _heldUntil.Where(held => held.Value <= context.Now).ToList().ForEach(held => Release(held.Key));
        Schedule(_heldUntil.Values.DefaultIfEmpty(TimeSpan.MaxValue).Min());
        foreach (var (peer, since) in _failedSince)
        {
            if (context.Now - since >= s_failedLife)
            {
                Forget(peer);
            }
            else if (context.Now - since >= RowStore.TombstoneLife)
            {
                Drop(peer);
            }
        }

        if (_failedSince.Count > 0 && !context.Self.IsLeaving)
        {
            var peer = _failedSince.Keys.ElementAt(context.Random.Next(_failedSince.Count));
            context.Swim.Context.Transport.Exchange(peer.Member.Address, context.Swim.PushPull.Encode(isJoin: true));
            ScheduleCall();
        }
    }

    private void ScheduleCall() => Schedule(context.Now + TimeSpan.FromSeconds(Math.Max(1, 2 * context.Random.NextDouble() * context.Peers.Count / (Callers * _failedSince.Count))));

    private void Schedule(TimeSpan time) => Due = time < Due ? time : Due;

    private void PassOn(Peer peer) => context.Swim.Outbox.Broadcast(context.Writer.NodeEvent(peer.Name, peer.Time, peer.IsLeaving), peer);

    private void Replace(IEnumerable<Peer> peers)
    {
        foreach (var peer in peers.Where(peer => !peer.IsReplaced).ToList())
        {
            peer.IsReplaced = true;
            Apply(peer);
        }
    }

    /// <summary>Draws the consequences of what is known of it.</summary>
    private void Apply(Peer peer)
    {
        var hasLeft = peer.IsLeaving || peer.Member.State == MemberState.Left;
        var isGone = hasLeft || peer.IsReplaced;
        if (peer.IsActive != (peer.Member.IsLive && !isGone))
        {
            peer.IsActive = !peer.IsActive;
            peer.Attachments.Values.ToList().ForEach(attachment => attachments.Index(attachment));
        }

        if (peer.IsActive || isGone)
        {
            _failedSince.Remove(peer);
        }
        else if (_failedSince.TryAdd(peer, context.Now))
        {
            ScheduleCall();
        }

        if (!peer.IsActive && !hasLeft && _heldUntil.ContainsKey(peer.Member.Address))
        {
            return;
        }

        if (!isGone)
        {
            peer.IsDropped &= !peer.IsActive;
            rows.SetHidden(peer, !peer.IsActive);
        }
        else if (peer.Member.IsLive)
        {
            // It may yet say otherwise.
            Drop(peer);
        }
        else
        {
            Forget(peer);
        }
    }

    private void Drop(Peer peer)
    {
        if (!peer.IsDropped)
        {
            peer.IsDropped = true;
            peer.Attachments.Values.ToList().ForEach(attachments.Empty);
        }
    }

    private void Forget(Peer peer)
    {
        Drop(peer);
        Unlist(peer);
        peer.Attachments.Values.ToList().ForEach(attachments.Remove);
        _failedSince.Remove(peer);
        context.Peers.Remove(peer.Name);
    }

    private void Unlist(Peer peer)
    {
        if (_byAddress[peer.Member.Address] is var here && here.Remove(peer) && here.Count == 0)
        {
            _byAddress.Remove(peer.Member.Address);
        }
    }
}
