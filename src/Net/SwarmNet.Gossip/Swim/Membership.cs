using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>
/// How news and time change the states of members: memberlist's <c>aliveNode</c>, <c>suspectNode</c> and <c>deadNode</c>. What is no news allocates nothing.
/// </summary>
internal sealed class Membership(SwimContext context, BroadcastQueue news) : IScheduled
{
    /// <summary>A member counts its refutations from 1, and gets nowhere near this in its life.</summary>
    private const uint PlausibleIncarnation = 1u << 31;
    private const uint MaxIncarnationStep = 4;

    private readonly MemberTable _members = context.Members;
    private readonly Dictionary<ulong, Suspicion> _suspicions = [];
    private readonly Dictionary<ulong, TimeSpan> _goneSince = [];

    /// <summary>May be early: a refutation does not move it.</summary>
    public TimeSpan Due { get; private set; } = TimeSpan.MaxValue;

    /// <summary>The goodbye has had two rounds, or has gone to all.</summary>
    public bool HasLeft => !Self.IsLive && (_members.LiveCount == 0 || !(news.TransmissionsOf(Self.Name) < Math.Min(_members.Count - 1, 2 * context.Profile.GossipNodes)));

    private Member Self => _members.Self;

    /// <summary>Whom an alive message or an entry of a state describes; null when it is beyond the protocol's limits.</summary>
    public static Member? Describe(in MessageFields alive, Member? known) =>
        !Member.IsName(alive.Node) || alive.Meta.Length > Member.MaxMetaBytes || MemberAddress.Read(alive.Addr, alive.Port) is not { } address ? null
        : (known ?? new(alive.Node)) with
        {
            Address = address,
            State = MemberState.Alive,
            Incarnation = Plausible(alive.Incarnation, known),
            Meta = alive.Meta.ToArray(),
            ProtocolVersion = alive.ProtocolVersion,
            DelegateVersion = alive.DelegateVersion,
        };

    public Suspicion? SuspicionOf(Member member) => _suspicions.GetValueOrDefault(member.Key);

    /// <summary>Why this node and the one described do not understand each other; null when they do.</summary>
    public string? Mismatch(in MessageFields alive) =>
        alive.ProtocolVersion.Min == 0 || !alive.ProtocolVersion.Meets(Self.ProtocolVersion) ? $"protocol version {alive.ProtocolVersion} does not go with {Self.ProtocolVersion}"
        : !alive.DelegateVersion.Meets(Self.DelegateVersion) ? $"delegate version {alive.DelegateVersion} does not go with {Self.DelegateVersion}"
        : null;

    public void Alive(in MessageFields alive, bool passOn = true)
    {
        var known = _members.Find(alive.Node);
        var isInPlace = known is not null && known.Address == MemberAddress.Read(alive.Addr, alive.Port);
        if (isInPlace && known!.Key == Self.Key)
        {
            var isSame = alive.Meta.SequenceEqual(Self.Meta.Span) && alive.ProtocolVersion == Self.ProtocolVersion && alive.DelegateVersion == Self.DelegateVersion;
            if (alive.Incarnation > Self.Incarnation || (alive.Incarnation == Self.Incarnation && !isSame))
            {
                Refute(alive.Incarnation);
            }
        }
        else if ((!isInPlace || alive.Incarnation > known!.Incarnation) && Describe(alive, known) is { } member)
        {
            if (known is not null && !isInPlace && !IsReclaimable(known))
            {
                if (context.Strangers.Report(member.Address, $"its name belongs to {known}", context.Now))
                {
                    context.Delegates.Tell(MemberEventKind.Conflict, member);
                }
            }
            else if ((known is null && _members.Count >= context.Options.MaxMembers ? "the pool is full" : Mismatch(alive) ?? context.Delegates.Refusal(member)) is { } reason)
            {
                context.Strangers.Report(member.Address, reason, context.Now);
            }
            else
            {
                Accept(member, known, passOn);
            }
        }
    }

    public void Suspect(ReadOnlySpan<byte> node, uint incarnation, ReadOnlySpan<byte> from)
    {
        if (Accused(node, incarnation) is not { } member)
        {
            return;
        }

        var suspicion = SuspicionOf(member);
        if (suspicion is not null && !suspicion.Confirm(Member.KeyOf(from)))
        {
            return;
        }

        var suspect = _members.Set(member with { State = MemberState.Suspect, Incarnation = Plausible(incarnation, member) });
        Schedule((_suspicions[member.Key] = suspicion ?? new(Member.KeyOf(from), context.Profile, _members.LiveCount, context.Health, context.Now)).Due);
        PassOn(MessageType.Suspect, suspect, from);
        if (suspicion is null)
        {
            context.Delegates.Tell(MemberEventKind.Suspected, suspect);
        }
    }

    public void Dead(ReadOnlySpan<byte> node, uint incarnation, ReadOnlySpan<byte> from)
    {
        if (Accused(node, incarnation) is { } member)
        {
            var hasLeft = node.SequenceEqual(from);
            member = _members.Set(member with { State = hasLeft ? MemberState.Left : MemberState.Dead, Incarnation = Plausible(incarnation, member) });
            _suspicions.Remove(member.Key);
            Schedule((_goneSince[member.Key] = context.Now) + context.Profile.GossipToTheDead);
            PassOn(MessageType.Dead, member, from);
            context.Delegates.Tell(hasLeft ? MemberEventKind.Left : MemberEventKind.Failed, member);
        }
    }

    public void Announce(Member member) => news.Add(member.Name, MessageWriter.Alive(stackalloc byte[MessageWriter.MaxBytes], member));

    public void SetMeta(ReadOnlySpan<byte> meta)
    {
        if (Self.IsLive && !meta.SequenceEqual(Self.Meta.Span))
        {
            Announce(_members.Set(Self with { Meta = meta.ToArray(), Incarnation = checked(Self.Incarnation + 1) }));
        }
    }

    public void Leave() => PassOn(MessageType.Dead, _members.Set(Self with { State = MemberState.Left }), Self.Utf8Name);

    /// <summary>Time in which this node could not have heard a refutation.</summary>
    public void Postpone(TimeSpan pause)
    {
        foreach (var suspicion in _suspicions.Values)
        {
            suspicion.Due += pause;
        }
    }

    public void Tick()
    {
        Due = TimeSpan.MaxValue;
        foreach (var (key, suspicion) in _suspicions)
        {
            if (!Schedule(suspicion.Due) && _members.Find(key) is { } member)
            {
                Dead(member.Utf8Name, member.Incarnation, Self.Utf8Name);
            }
        }

        foreach (var (key, since) in _goneSince)
        {
            if (!Schedule(since + context.Profile.GossipToTheDead) && _members.Find(key) is { } member)
            {
                _goneSince.Remove(key);
                _members.Remove(member);
                context.Delegates.Tell(MemberEventKind.Forgotten, member);
            }
        }
    }

    // Whoever says the largest number would have the last word on a member. Beyond what is plausible numbers rise by small steps, whatever is said: there
    // is always a larger one to refute with.
    private static uint Plausible(uint incarnation, Member? member) =>
        (uint)Math.Min(incarnation, Math.Max(PlausibleIncarnation, (ulong)(member?.Incarnation ?? 0)) + MaxIncarnationStep);

    /// <summary>Has a tick come for that time, but not at once, so that many timers are looked at together. False when the time is over.</summary>
    private bool Schedule(TimeSpan time)
    {
        Due = new(Math.Min(Due.Ticks, Math.Max(time.Ticks, context.Now.Ticks + (context.Profile.ProbeInterval.Ticks / 10))));
        return time > context.Now;
    }

    private bool IsReclaimable(Member member) =>
        _goneSince.TryGetValue(member.Key, out var since) && (member.State == MemberState.Left || context.Now - since >= context.Options.DeadNodeReclaimTime);

    private void Accept(Member member, Member? known, bool passOn)
    {
        _members.Set(member);
        _suspicions.Remove(member.Key);
        _goneSince.Remove(member.Key);
        if (passOn)
        {
            Announce(member);
        }

        if (known?.State != MemberState.Alive)
        {
            context.Delegates.Tell(known?.State == MemberState.Suspect ? MemberEventKind.Recovered : MemberEventKind.Joined, member);
        }

        if (known is { IsLive: true } && !known.Meta.Span.SequenceEqual(member.Meta.Span))
        {
            context.Delegates.Tell(MemberEventKind.Changed, member);
        }
    }

    /// <summary>The other live member that an accusation is about, unless it is old. One of this node is refuted.</summary>
    private Member? Accused(ReadOnlySpan<byte> node, uint incarnation)
    {
        var member = _members.Find(node);
        if (member?.Key == Self.Key)
        {
            Refute(incarnation);
            return null;
        }

        return member is { IsLive: true } && incarnation >= member.Incarnation ? member : null;
    }

    private void Refute(uint incarnation)
    {
        if (Self.IsLive && incarnation >= Self.Incarnation)
        {
            // To use all numbers up takes hours of accusations; then only a new name helps, which a new node has.
            Announce(_members.Set(Self with { Incarnation = checked(Plausible(incarnation, Self) + 1) }));
            context.Health++;
        }
        else if (Self.IsLive && news.TransmissionsOf(Self.Name) is null)
        {
            // Somebody has missed the refutation.
            Announce(Self);
        }
    }

    private void PassOn(MessageType type, Member member, ReadOnlySpan<byte> from) =>
        news.Add(member.Name, MessageWriter.Accusation(stackalloc byte[MessageWriter.MaxBytes], type, member, from));
}
