using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>The failure detector (SWIM, section 3.1; Lifeguard, section IV-A): one member at a time is pinged, then through others and by TCP, then suspected.</summary>
internal sealed class Prober(SwimContext context, Membership membership, Outbox outbox) : IScheduled
{
    /// <summary>So many silent helpers say more of this node than of its target.</summary>
    private const int DoubtingHelpers = 3;

    /// <summary>So many probes that only TCP saved are no chance.</summary>
    private const int TcpOnlyProbes = 10;

    private readonly MemberTable _members = context.Members;
    private readonly GossipProfile _profile = context.Profile;
    private Round _targets;
    private Round _helpers;
    private Member? _target;
    private uint _seqNo;
    private TimeSpan _start;
    private bool _isIndirect;
    private bool _isNeighboursTurn;
    private int _expectedNacks;
    private int _nacks;
    private TimeSpan? _doubtsUntil;
    private (ulong Key, int Count) _tcpOnly;

    public TimeSpan Due { get; private set; } = context.Stagger(context.Profile.ProbeInterval);

    /// <summary>Whom it is from; null when it is not for the running probe.</summary>
    public Member? Ack(in MessageFields ack, bool isByTcp)
    {
        if (_target is not { } target || ack.SeqNo != _seqNo)
        {
            return null;
        }

        (_target, _doubtsUntil, Due) = (null, null, _start + _profile.ProbeInterval);
        context.Health--;
        GossipTelemetry.RoundTrips.Record((context.Now - _start).TotalSeconds);
        if (!_isIndirect)
        {
            context.Delegates.OnAck(target, context.Now - _start, ack.Payload);
        }

        _tcpOnly = isByTcp ? (target.Key, _tcpOnly.Count + 1) : _tcpOnly.Key == target.Key ? default : _tcpOnly;
        if (isByTcp && _tcpOnly.Count >= TcpOnlyProbes && context.Strangers.IsNew(target.Address, nameof(TcpOnlyProbes), context.Now))
        {
            context.Options.Logger.TcpOnly(target);
        }

        return target;
    }

    public void Nack(uint seqNo) => (_nacks, _doubtsUntil) = seqNo == _seqNo ? (_nacks + 1, null) : (_nacks, _doubtsUntil);

    /// <summary>Time in which this node could not have heard an ack. The target may have stood still with it.</summary>
    public void Postpone(TimeSpan pause)
    {
        if (_target is not null)
        {
            // Not for ever: a node that is always late must come to an end too.
            Due += pause + (context.Health < _profile.AwarenessMax - 1 ? _profile.ProbeTimeout : TimeSpan.Zero);
        }
    }

    public void Tick()
    {
        if (!_members.Self.IsLive)
        {
            (_target, Due) = (null, context.Now + _profile.ProbeInterval);
        }
        else if (_target is null)
        {
            Start(NextTarget());
        }
        else if (!_isIndirect)
        {
            AskOthers(_target);
        }
        else
        {
            Fail(_target);
        }
    }

    private void Start(Member? target)
    {
        (_target, _start, _seqNo, _isIndirect, _expectedNacks, _nacks) = (target, context.Now, context.NextSeqNo(), false, 0, 0);
        Due = _start + (target is null ? _profile.ProbeInterval : _profile.ProbeTimeout);
        if (target is null)
        {
            return;
        }

        var ping = MessageWriter.Ping(stackalloc byte[MessageWriter.MaxBytes], _seqNo, target.Utf8Name);
        if (membership.SuspicionOf(target) is { } suspicion)
        {
            // Lifeguard's buddy system (section IV-C). In this order the refutation can ride on the ack.
            suspicion.IsProbed = true;
            outbox.Send(target, MessageWriter.Accusation(stackalloc byte[MessageWriter.MaxBytes], MessageType.Suspect, target, _members.Self.Utf8Name), ping);
        }
        else
        {
            outbox.Send(target.Address, ping);
        }
    }

    private void AskOthers(Member target)
    {
        Span<byte> buffer = stackalloc byte[MessageWriter.MaxBytes];
        (_isIndirect, Due) = (true, context.Now + (_profile.ProbeInterval * (context.Health + 1)) - _profile.ProbeTimeout);
        for (int seen = 0, asked = 0; seen < _members.Count && asked < _profile.IndirectChecks; seen++)
        {
            if (_members[_helpers.Next(_members.Count, context.Random)] is { State: MemberState.Alive } helper && helper.Key != target.Key && helper.Key != _members.Self.Key)
            {
                var sendsNack = helper.ProtocolVersion.Max >= 4;
                outbox.Send(helper, MessageWriter.IndirectPing(buffer, _seqNo, target, sendsNack));
                _expectedNacks += sendsNack ? 1 : 0;
                asked++;
            }
        }

        if (_profile.PingsByTcp && target.ProtocolVersion.Max >= 3)
        {
            context.Transport.Exchange(target.Address, MessageWriter.Ping(buffer, _seqNo, target.Utf8Name).ToArray());
        }
    }

    private void Fail(Member target)
    {
        // Who hears nobody accuses nobody: it tries again with more patience. Only as long as the longest suspicion, for all others may really be gone.
        var isInDoubt = _expectedNacks >= DoubtingHelpers && _nacks == 0 && _profile.AwarenessMax > 1
            && context.Now < (_doubtsUntil ??= context.Now + (_profile.SuspicionMaxMultiplier * _profile.ScaledSuspicion(_members.LiveCount)));
        if (!isInDoubt && _members.Find(target.Key)?.Address == target.Address)
        {
            membership.Suspect(target.Utf8Name, target.Incarnation, _members.Self.Utf8Name);
            membership.SuspicionOf(target)?.IsProbed = true;
        }

        context.Health += _expectedNacks > 0 ? Math.Max(0, _expectedNacks - _nacks) : 1;
        Start(isInDoubt ? target : NextTarget());
    }

    private Member? NextTarget()
    {
        if (_profile.Witnesses > 0 && NextOnRing() is { } neighbour)
        {
            return neighbour;
        }

        for (var seen = 0; seen < _members.Count; seen++)
        {
            if (_members[_targets.Next(_members.Count, context.Random)] is { IsLive: true } member && member.Key != _members.Self.Key)
            {
                return member;
            }
        }

        return null;
    }

    /// <summary>A suspect whose witness this node is; otherwise, every other time, the next one that is alive.</summary>
    private Member? NextOnRing()
    {
        Member? nearest = null;
        for (int step = 1, alive = 0, self = _members.IndexOf(_members.Self.Key); step < _members.Count && alive < _profile.Witnesses; step++)
        {
            var member = _members[(self + step) % _members.Count];
            if (member.State == MemberState.Alive)
            {
                nearest ??= member;
                alive++;
            }
            else if (membership.SuspicionOf(member) is { IsProbed: false })
            {
                return member;
            }
        }

        return (_isNeighboursTurn = !_isNeighboursTurn) ? nearest : null;
    }
}
