using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>Exchanges of the whole state over TCP: at a join, regularly, and when digests show that gossip has missed something.</summary>
internal sealed class PushPull(SwimContext context, Membership membership, BroadcastQueue news) : IScheduled
{
    /// <summary>Beyond so many members the interval grows: memberlist's <c>pushPullScaleThreshold</c>.</summary>
    private const int SmallPool = 32;

    private readonly MemberTable _members = context.Members;
    private Round _partners;
    private (uint Own, int Count) _differences;
    private bool _hasAgreed;
    private TimeSpan _repairPause;
    private TimeSpan _nextRepair;
    private TimeSpan _lastExchange;

    public TimeSpan Due { get; private set; } = context.Stagger(Interval(context, context.Profile.ComparesDigests));

    /// <summary>0 while news is going round: then members differ, and nothing is wrong.</summary>
    public uint Digest => context.Profile.ComparesDigests && news.Count == 0 ? _members.Digest : 0;

    public void Tick()
    {
        // Among members that send no digests, or in constant change, the regular exchange is all there is.
        var isNeedless = _hasAgreed && context.IsStateCompared?.Invoke() == true
            && context.Now - _lastExchange < context.Profile.PushPullInterval * (_members.Count / 8.0);
        (Due, _hasAgreed) = (context.Now + Interval(context, _hasAgreed), false);
        if (isNeedless)
        {
            return;
        }

        _lastExchange = context.Now;
        for (var seen = 0; seen < _members.Count && _members.Self.IsLive; seen++)
        {
            if (_members[_partners.Next(_members.Count, context.Random)] is { State: MemberState.Alive } partner && partner.Key != _members.Self.Key)
            {
                context.Transport.Exchange(partner.Address, Encode(isJoin: false));
                return;
            }
        }
    }

    /// <summary>Of an ack. One difference may be the other member's fault.</summary>
    public void Compare(Member other, uint digest)
    {
        if (digest == 0 || Digest == 0)
        {
            return;
        }

        if (digest == Digest)
        {
            (_differences, _repairPause, _hasAgreed) = (default, TimeSpan.Zero, true);
            return;
        }

        _differences = (Digest, _differences.Own == Digest ? _differences.Count + 1 : 1);
        if (_differences.Count >= 2 && context.Now >= _nextRepair)
        {
            // Some differences stay, as between members that admit different ones. A repair costs by the pool's size.
            var least = context.Profile.ProbeInterval * (2 + (_members.Count / SmallPool));
            _repairPause = new(Math.Min(((2 * _repairPause) + least).Ticks, Interval(context, hasDigests: false).Ticks));
            (_differences, _nextRepair) = (default, context.Now + _repairPause);
            context.Transport.Exchange(other.Address, Encode(isJoin: false));
        }
    }

    public ReadOnlyMemory<byte> Encode(bool isJoin) => MessageWriter.PushPull(_members.ToArray(), context.Delegates.LocalState(isJoin).Span, isJoin);

    /// <summary>Takes all of a state, or nothing and says why. The body is what follows the header.</summary>
    public string? Merge(in MessageFields header, ReadOnlySpan<byte> body)
    {
        if (Refusal(header, body) is { } reason)
        {
            return reason;
        }

        // A newcomer need not tell a pool who is in it. In a small one that is cheap, and helps those who come at the same time.
        var passOn = _members.Count > 1 || header.Nodes <= SmallPool;
        MsgPackReader reader = new(body);
        for (var i = 0; i < header.Nodes && MessageFields.TryRead(ref reader, out var node); i++)
        {
            switch ((MemberState)node.State)
            {
                case MemberState.Alive:
                    membership.Alive(node, passOn);
                    break;
                case MemberState.Left:
                    membership.Dead(node.Node, node.Incarnation, node.Node);
                    break;
                case MemberState.Suspect or MemberState.Dead when _members.Find(node.Node)?.State == MemberState.Alive:
                    // It gets its chance to refute here too. Under its own name, hearsay counts as one accuser however many repeat it.
                    membership.Suspect(node.Node, node.Incarnation, node.Node);
                    break;
            }
        }

        if (header.UserStateLen > 0)
        {
            context.Delegates.MergeRemoteState(body.Slice(reader.Position, header.UserStateLen), header.Join);
        }

        return null;
    }

    private static TimeSpan Interval(SwimContext context, bool hasDigests) => context.Profile.PushPullInterval
        * Math.Max(1, hasDigests && context.Options.State is null ? context.Members.Count / 8.0 : Math.Ceiling(Math.Log2((double)context.Members.Count / SmallPool)) + 1);

    private string? Refusal(in MessageFields header, ReadOnlySpan<byte> body)
    {
        const string Unreadable = "the state cannot be read";
        MsgPackReader reader = new(body);
        string? mismatch = null;
        var isAnyUnderstood = false;
        for (var i = 0; i < header.Nodes; i++)
        {
            if (!MessageFields.TryRead(ref reader, out var node) || node.Node.IsEmpty)
            {
                return Unreadable;
            }

            if ((MemberState)node.State == MemberState.Alive)
            {
                // Where nobody is understood it is another kind of pool. One such member among others is only left out: anybody can make it up.
                isAnyUnderstood = isAnyUnderstood || (mismatch = membership.Mismatch(node)) is null;
                if (header.Join && context.Options.Admission is not null && Membership.Describe(node, null) is { } member && member.Key != _members.Self.Key
                    && context.Delegates.Refusal(member) is { } reason)
                {
                    return $"{member} is not admitted: {reason}";
                }
            }
        }

        return body.Length - reader.Position < header.UserStateLen ? Unreadable : mismatch;
    }
}
