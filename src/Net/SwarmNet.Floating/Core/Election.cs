namespace SwarmNet.Floating.Core;

/// <summary>What a host must do after a step of its election, in this order.</summary>
[Flags]
internal enum Duties
{
    None = 0,

    /// <summary>Remove the address from the link.</summary>
    Drop = 1,

    /// <summary>Ask the link whether anybody has the address, and call <see cref="Election.Answered"/> if so.</summary>
    Probe = 2,

    /// <summary>Pass the connections of <see cref="Election.Predecessor"/> on to it.</summary>
    Relay = 4,

    /// <summary>Give the address to the link, for <see cref="Election.Lease"/>.</summary>
    Renew = 8,

    /// <summary>Have the network deliver the address here, and then set <see cref="Election.IsReady"/>.</summary>
    Claim = 16,

    /// <summary>Tell the neighbours.</summary>
    Announce = 32,

    /// <summary>Send <see cref="Election.Said"/> to the other hosts.</summary>
    Send = 64,
}

/// <summary>
/// One host's part in the election for one address. The kernel removes a holder's address when its lease ends, and the others wait
/// longer than that, so a holder that dies or freezes needs to do nothing. Nobody counts votes, so a lone host can take over. Pure.
/// </summary>
internal sealed class Election
{
    public const int MaxPeers = 16;

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    // Linux may round the end of an address's lifetime up by a quarter of a second (ADDRCONF_TIMER_FUZZ). It also removes addresses at
    // most once a second (ADDRCONF_TIMER_FUZZ_MAX), by a coarse timer. Probes find such a late address, and other hosts have to wait.
    private static readonly TimeSpan s_usualFuzz = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_worstFuzz = TimeSpan.FromMilliseconds(1150);
    private static readonly TimeSpan s_probeGap = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan s_supportAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_maxAnnouncementGap = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ulong, Peer> _peers = [];
    private readonly ClaimSchedule _claims = new();
    private readonly int _probes;
    private TimeSpan _steppedAt;
    private TimeSpan _quietUntil;
    private TimeSpan _sendAt;
    private TimeSpan _renewAt;
    private TimeSpan _announceAt;
    private TimeSpan _announcementGap;
    private TimeSpan? _answeredSince;
    private int _probed;
    private bool _mustClaim;

    /// <param name="host">See <see cref="Heartbeat.Host"/>.</param>
    /// <param name="run">See <see cref="Heartbeat.Run"/>.</param>
    /// <param name="holds">Whether an earlier run has left the address on the link.</param>
    /// <param name="probes">Whether the link can tell that somebody has the address.</param>
    /// <param name="now">The time.</param>
    public Election(ulong host, uint run, bool holds, bool probes, TimeSpan now)
    {
        (Said, Holds, IsReady, _probes) = (new(host, run, 0, Fitness.Unable), holds, holds, probes ? 3 : 0);
        (_steppedAt, _quietUntil, _announcementGap) = (now, now + Lease + Fuzz, s_maxAnnouncementGap);

        // Another host may have claimed the address between the two runs.
        _mustClaim = holds && !probes;
    }

    public bool Holds { get; private set; }

    public bool IsReady { get; set; }

    /// <summary>Probes have been answered for longer than a lost holder's lease lasts.</summary>
    public bool IsInUse => _steppedAt - _answeredSince > Lease;

    /// <summary>An answer to the last probe would still count.</summary>
    public bool IsProbing => _probed > 0;

    /// <summary>The latest heartbeat.</summary>
    public Heartbeat Said { get; private set; }

    /// <summary>The holder from which this host has taken over while it lived.</summary>
    public Heartbeat? Predecessor { get; private set; }

    /// <summary>When the next step is due, unless a heartbeat arrives.</summary>
    public TimeSpan Due => _peers.Values.Select(peer => peer.Until).Append(_quietUntil).Append(Holds ? _announceAt : _sendAt)
        .Where(time => time > _steppedAt).Append(_sendAt).Min();

    /// <summary>A peer that has this host's name; null if there is none.</summary>
    public ulong? Namesake => _peers.Keys.Where(HasOwnName).Select(host => (ulong?)host).FirstOrDefault();

    private TimeSpan Fuzz => _probes > 0 ? s_usualFuzz : s_worstFuzz;

    private IEnumerable<Heartbeat> Heard => _peers.Values.Select(peer => peer.Last);

    /// <summary>False if the heartbeat is ignored: this host's own, an overtaken one, or one host too many.</summary>
    public bool Hear(Heartbeat heartbeat, TimeSpan now)
    {
        var old = _peers.GetValueOrDefault(heartbeat.Host);
        var isOwn = heartbeat.Run == Said.Run && HasOwnName(heartbeat.Host);
        if (isOwn || (old is null && _peers.Count >= MaxPeers)
            || (old?.Last.Run == heartbeat.Run && old.Last.Sequence >= heartbeat.Sequence))
        {
            return false;
        }

        if (heartbeat.Host == Said.Host)
        {
            // Hosts of one name would have one rank, and neither would give way. The upper half still shows the name.
            Said = Said with { Host = Said.Host ^ (Said.Run | 1) };
        }

        if (old is null)
        {
            _claims.PeerFound();
        }

        // A host that was out of reach, or has held the address too, may have drawn the traffic to itself.
        var hasYielded = old is { Last.Holds: true } && !heartbeat.Holds;
        _mustClaim |= Holds && (old is null || (hasYielded && heartbeat.Host != Predecessor?.Host));
        Predecessor = hasYielded && heartbeat.Host == Predecessor?.Host ? null : Predecessor;
        var lease = TimeSpan.FromSeconds(heartbeat.LeaseSeconds);
        _peers[heartbeat.Host] = new Peer(heartbeat, old?.Since ?? now, now, now + lease + Fuzz);
        return true;
    }

    /// <summary>Somebody has answered a probe.</summary>
    public void Answered(TimeSpan now)
    {
        _answeredSince ??= now;
        (_probed, _quietUntil) = (0, now + (IsInUse ? Lease : Interval));
    }

    /// <summary>The last heartbeat of a run. A holder's successors wait for <paramref name="lease"/>.</summary>
    public Heartbeat Farewell(TimeSpan lease) => Said = lease > TimeSpan.Zero && Holds
        ? Said with { Sequence = Said.Sequence + 1, LeaseSeconds = (byte)lease.TotalSeconds }
        : new(Said.Host, Said.Run, Said.Sequence + 1, Fitness.Unable);

    public Duties Step(Fitness fitness, TimeSpan now)
    {
        var duties = Duties.None;
        if (now - _steppedAt >= Lease)
        {
            // The program was frozen. Its lease has ended, and what it knows of the others is old.
            duties |= Drop();
            (_quietUntil, _probed) = (now + (3 * Interval), 0);
        }

        _steppedAt = now;
        foreach (var (host, _) in _peers.Where(peer => peer.Value.Until <= now).ToList())
        {
            _peers.Remove(host);
            _claims.PeerLost(_peers.Count, now);
        }

        var own = Describe(fitness, now);
        duties |= !Holds ? Stand(own with { Fitness = fitness }, now) : MustYield(own) ? Drop() : Duties.None;
        if (Holds)
        {
            duties |= Hold(now);
        }

        own = Describe(fitness, now);
        if (own != Said || now >= _sendAt || duties.HasFlag(Duties.Renew))
        {
            (Said, _sendAt) = (own with { Sequence = Said.Sequence + 1 }, now + Interval);
            duties |= Duties.Send;
        }

        return duties;
    }

    /// <summary>Of two holders, the one stays that more hosts were hearing, so a host that was cut off gives way.</summary>
    private static (Fitness, bool, byte, ulong) RankOf(Heartbeat holder) => (holder.Fitness, holder.IsReady, holder.Support, holder.Host);

    private bool HasOwnName(ulong host) => host >> 32 == Said.Host >> 32;

    private Heartbeat Describe(Fitness fitness, TimeSpan now) => new(Said.Host, Said.Run, Said.Sequence, IsInUse ? Fitness.Unable : fitness)
    {
        Holds = Holds,
        IsReady = IsReady,
        HearsHolder = Heard.Any(peer => peer.Holds),
        Support = (byte)_peers.Values.Count(peer => now - peer.Since >= s_supportAfter),
        LeaseSeconds = (byte)Lease.TotalSeconds,
    };

    /// <summary>In a handover the old holder goes on serving until the new one is ready.</summary>
    private bool MustYield(Heartbeat own) => own.Fitness == Fitness.Unable
        || (own.Fitness == Fitness.Leaving && Heard.All(peer => peer.Fitness <= Fitness.Leaving))
        || Heard.Any(peer => peer.Holds && RankOf(peer).CompareTo(RankOf(own)) > 0 && (peer.IsReady || peer.Fitness == own.Fitness));

    private Duties Stand(Heartbeat own, TimeSpan now)
    {
        var holders = _peers.Values.Where(peer => peer.Last.Holds).ToList();
        var isNext = own.Fitness > Fitness.Leaving
            && !Heard.Any(peer => !peer.Holds && (peer.Fitness, peer.Host).CompareTo((own.Fitness, own.Host)) > 0);
        if (holders.Count > 0 || own.Fitness <= Fitness.Leaving)
        {
            _answeredSince = null;
        }

        // Only a holder that is awake would let go.
        if (isNext && holders is [var holder] && holder.Last.Fitness < own.Fitness && now - holder.HeardAt < 2 * Interval
            && holder.Last.LeaseSeconds <= own.LeaseSeconds && now >= _quietUntil)
        {
            return Take(holder.Last);
        }

        if (!isNext || holders.Count > 0 || Heard.Any(peer => peer.HearsHolder))
        {
            _probed = 0;
            return Duties.None;
        }

        if (now < _quietUntil)
        {
            return Duties.None;
        }

        if (_probed == _probes)
        {
            return Take(null);
        }

        (_probed, _quietUntil) = (_probed + 1, now + s_probeGap);
        return Duties.Probe;
    }

    private Duties Take(Heartbeat? from)
    {
        (Holds, Predecessor, _mustClaim, _probed, _answeredSince, _renewAt) = (true, from, true, 0, null, default);
        return from is null ? Duties.None : Duties.Relay;
    }

    private Duties Hold(TimeSpan now)
    {
        var duties = Duties.None;

        // Where probes work, so do the repeated announcements.
        _mustClaim |= _probes == 0 && _claims.TakeDue(now);
        if (_mustClaim)
        {
            (duties, _mustClaim, _announceAt, _announcementGap) = (Duties.Claim, false, now, Interval);
        }

        if (now >= _renewAt)
        {
            (duties, _renewAt) = (duties | Duties.Renew, now + (2 * Interval));
        }

        // Soon and then seldom, because an announcement can be lost, and so can the news that another holder has been and gone.
        if (now >= _announceAt)
        {
            (duties, _announceAt) = (duties | Duties.Announce, now + _announcementGap);
            _announcementGap = TimeSpan.FromTicks(Math.Min(2 * _announcementGap.Ticks, s_maxAnnouncementGap.Ticks));
        }

        return duties;
    }

    private Duties Drop()
    {
        var duties = Holds ? Duties.Drop : Duties.None;
        (Holds, IsReady, Predecessor, _mustClaim) = (false, false, null, false);
        return duties;
    }

    private sealed record Peer(Heartbeat Last, TimeSpan Since, TimeSpan HeardAt, TimeSpan Until);
}
