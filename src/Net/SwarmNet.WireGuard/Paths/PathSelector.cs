using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Paths;

/// <summary>
/// Chooses the endpoint of each peer: its LAN address, else a direct path, else a relay. A better path is used only after a knock has
/// been answered on it. A path that fails is replaced without that proof, because the peer's process may be down while its tunnel works.
/// The two ends need not agree, since each device follows the other's packets. Pure, and not thread-safe.
/// </summary>
internal sealed partial class PathSelector(ushort port, IPathActions actions)
{
    /// <summary>In a mesh with more peers, two reachable hosts do not probe each other, and others do so less often.</summary>
    public const int SmallMesh = 64;

    /// <summary>How often <see cref="Tick"/> is to be called.</summary>
    public static readonly TimeSpan TickPeriod = TimeSpan.FromSeconds(1);

    /// <summary>Below the 30 s after which Linux forgets a UDP mapping that has had no reply.</summary>
    public static readonly TimeSpan SlowPeriod = TimeSpan.FromSeconds(20);

    private const int QuickProbes = 30;
    private const int QuickKnocks = 8;

    /// <summary>So many probes take at least the three minutes after which WireGuard drops a session.</summary>
    private const int ProbesPerSession = 105;

    private static readonly TimeSpan _probePeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _knockPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _firstAttempt = TimeSpan.FromSeconds(3);

    /// <summary>WireGuard repeats a handshake only after five seconds.</summary>
    private static readonly TimeSpan _laterAttempt = TimeSpan.FromSeconds(6);

    /// <summary>Something that is due shortly after a tick is done in that tick.</summary>
    private static readonly TimeSpan _slack = TickPeriod / 2;

    private Dictionary<ushort, PeerState> _peers = [];
    private List<PeerState> _relays = [];
    private List<PeerState> _watched = [];
    private PeerMeshMember _self = null!;

    public IReadOnlyCollection<PeerState> Peers => _peers.Values;

    /// <summary>The peers that were probed or relayed when the members or endpoints were last taken. A tick skips all others.</summary>
    public IReadOnlyList<PeerState> Watched => _watched;

    public bool IsSmall => _peers.Count <= SmallMesh;

    /// <summary>The member in a relay slot; null if the slot is empty or this host's.</summary>
    public PeerState? RelayIn(int slot) => _relays.Find(relay => relay.Member.RelaySlot == slot);

    public bool IsProbed(PeerState peer) => IsSmall || _self.IsBehindNat || _self.NextKey is not null
        || peer.Member.IsBehindNat || peer.Member.RelaySlot > 0 || peer.HasPendingKey || peer.ChangeStep is not null;

    /// <summary>Keepalives hold NAT mappings open while no process sends probes.</summary>
    public bool NeedsKeepalive => _self.IsBehindNat;

    /// <summary>Takes the members, this host among them. The caller then writes <see cref="Peers"/> into the device.</summary>
    /// <param name="self">This host, with the key that the device has and the next one if that is still to come.</param>
    /// <param name="members">All members.</param>
    /// <param name="device">The endpoints that the device has, by key. They are adopted.</param>
    /// <param name="now">The time.</param>
    public void SetMembers(
        PeerMeshMember self, IEnumerable<PeerMeshMember> members, IReadOnlyDictionary<WireGuardKey, IPEndPoint?> device, TimeSpan now)
    {
        (Dictionary<ushort, PeerState> before, _peers, _self) = (_peers, [], self);
        foreach (PeerMeshMember member in members.Where(member => member.Number != self.Number))
        {
            // Two handshakes that cross cancel each other for five seconds, so one end waits a moment.
            bool goesFirst = self.IsBehindNat == member.IsBehindNat ? self.Number < member.Number : self.IsBehindNat;
            PeerState peer = before.GetValueOrDefault(member.Number) ?? new(member) { NextProbe = goesFirst ? now : now + TickPeriod };
            bool hasMoved = peer.Member.Endpoints != member.Endpoints || !Equals(peer.Member.LanEndpoint, member.LanEndpoint);
            if (hasMoved || peer.Member.Key != member.Key || peer.Member.NextKey != member.NextKey)
            {
                (peer.NextProbe, peer.NextKnock, peer.Knocks) = (now, now, 0);
            }

            if (member.NextKey is not null && (peer.Token == 0 || peer.Member.NextKey != member.NextKey))
            {
                peer.Token = actions.NewNonce() | 1;
            }

            peer.Member = member;
            peer.Key = member.NextKey is { } next && (peer.Key == next || device.ContainsKey(next)) ? next : member.Key;
            peer.KeyChangeAt = peer.HasPendingKey ? peer.KeyChangeAt : null;
            peer.Endpoint = device.GetValueOrDefault(peer.Key) ?? peer.Endpoint;
            if (hasMoved || peer.Endpoint is null || !MayUse(peer, MeshAddresses.SlotOf(peer.Endpoint)))
            {
                peer.Endpoint = Reachable(peer).FirstOrDefault() ?? peer.Endpoint;
            }

            _peers.Add(member.Number, peer);
        }

        _relays = [.. _peers.Values.Where(static peer => peer.Member.RelaySlot > 0).OrderBy(static peer => peer.Member.RelaySlot)];
        Watch();
    }

    /// <summary>Takes the endpoints that the device has now.</summary>
    public void Observe(IReadOnlyDictionary<WireGuardKey, IPEndPoint?> device)
    {
        foreach (PeerState peer in _peers.Values)
        {
            (peer.Endpoint, peer.WantsEndpoint) = (device.GetValueOrDefault(peer.Key) ?? peer.Endpoint, false);
            if (!MayUse(peer, MeshAddresses.SlotOf(peer.Endpoint)))
            {
                Use(peer, Reachable(peer).FirstOrDefault());
            }
        }

        Watch();
    }

    public void Tick(TimeSpan now)
    {
        RotateKeys(now);
        foreach (PeerState peer in _watched)
        {
            if (!IsProbed(peer))
            {
                // Nothing would notice that its relay has gone.
                Use(peer, peer.IsRelayed ? Reachable(peer).FirstOrDefault() : null);
                continue;
            }

            if (peer.NextProbe <= now + _slack)
            {
                if ((peer.Unanswered >= PeerState.MaxMisses || (peer.Endpoint is null && _self.IsBehindNat))
                    && peer.NextAttempt <= now + _slack)
                {
                    FailOver(peer, now);
                }

                RestartHandshake(peer, now);
                SendProbe(peer, now);
            }

            if (peer.NextKnock <= now + _slack && WantsBetterPath(peer))
            {
                SendKnocks(peer, now);
            }
        }
    }

    /// <summary>Takes an echo request or reply that has come through the tunnel, which has authenticated its sender.</summary>
    public void Receive(ushort sender, Probe probe, bool isReply, TimeSpan now)
    {
        if (!_peers.TryGetValue(sender, out PeerState? peer))
        {
            return;
        }

        if (isReply)
        {
            if (probe.SentAt <= now && probe.SentAt >= now - SlowPeriod)
            {
                (peer.Knocks, peer.NextKnock) = peer.IsUp ? (peer.Knocks, peer.NextKnock) : (0, now);
                (peer.RoundTrip, peer.Unanswered, peer.Attempts, peer.HasSession) = (now - probe.SentAt, 0, 0, true);
                peer.NextProbe = probe.SentAt + PeriodOf(peer);
                peer.ChangeStep = probe.SentAt >= _keyChangedAt ? null : peer.ChangeStep;
            }

            return;
        }

        if (peer.Mapped != probe.Mapped)
        {
            (peer.Mapped, peer.Knocks, peer.NextKnock) = (probe.Mapped, 0, now);
        }

        if (!peer.IsUp)
        {
            (peer.NextProbe, peer.WantsEndpoint) = (now, true);
        }

        if (peer.ReadsVersion2 != probe.Kind >= ProbeKind.Offer)
        {
            (peer.ReadsVersion2, peer.NextProbe) = (!peer.ReadsVersion2, now);
        }

        peer.SeesUsAt = probe.SeenAt;
        ReceiveKeyNews(peer, probe, now);
    }

    /// <summary>Takes a knock or its answer, which anybody may have sent.</summary>
    public void Receive(IPEndPoint source, Knock knock, TimeSpan now)
    {
        if (!_peers.TryGetValue(knock.Sender, out PeerState? peer) || knock.Receiver != Knock.FingerprintOf(_self.Key))
        {
            return;
        }

        switch (knock.Kind)
        {
            case KnockKind.KeyChanged or KnockKind.UseNewKey:
                ReceiveChangeKnock(peer, knock, now);
                break;
            case KnockKind.Request when MeshAddresses.IsDirect(source):
                // A host whose clock has gone back cannot begin a handshake. Knocking back finds the endpoint at which to begin one.
                peer.KnockedFrom = source;
                actions.Send(source, new Knock(KnockKind.Answer, _self.Number, Knock.FingerprintOf(peer.Key), knock.Nonce));
                break;
            case KnockKind.Answer when MeshAddresses.IsDirect(source) && knock.Nonce == peer.Nonce
                && (!peer.IsUp || peer.IsRelayed || source.Equals(peer.Member.LanEndpoint)):
                Use(peer, source);
                (peer.Nonce, peer.NextAttempt) = (null, now + _laterAttempt);

                // The device returns to the old path with the next packet that arrives on it, unless the peer has followed by then.
                SendProbe(peer, now);
                break;
        }
    }

    private static bool HasFamily(PeerMeshMember member, AddressFamily family) => member.Endpoints.Append(member.LanEndpoint)
        .Any(endpoint => endpoint?.AddressFamily == family && MeshAddresses.IsDirect(endpoint));

    private static bool SharesFamily(PeerMeshMember one, PeerMeshMember other) =>
        one.Endpoints.Any(endpoint => HasFamily(other, endpoint.AddressFamily));

    private static bool WantsBetterPath(PeerState peer) =>
        !peer.IsUp || peer.IsRelayed || (peer.Member.LanEndpoint is { } lan && !lan.Equals(peer.Endpoint));

    /// <summary>Where the peer can be reached without its help. A family that this host is not known to have comes last.</summary>
    private IEnumerable<IPEndPoint> Reachable(PeerState peer) => peer.Member.IsBehindNat ? []
        : peer.Member.Endpoints.Where(MeshAddresses.IsDirect).OrderBy(endpoint => !HasFamily(_self, endpoint.AddressFamily));

    /// <summary>
    /// A pair with a relay in it uses only relays in lower slots. Otherwise two relays could wrap each other's packets without end.
    /// </summary>
    private bool MayUse(PeerState peer, int slot) => slot == 0
        || ((_self.RelaySlot == 0 || slot < _self.RelaySlot) && (peer.Member.RelaySlot == 0 || slot < peer.Member.RelaySlot));

    private void Watch() => _watched = [.. _peers.Values.Where(peer => IsProbed(peer) || peer.IsRelayed || peer.RetiredKey is not null)];

    private TimeSpan PeriodOf(PeerState peer) => IsSmall || (_self.IsBehindNat && peer.Member.RelaySlot > 0) ? _probePeriod : SlowPeriod;

    private void FailOver(PeerState peer, TimeSpan now)
    {
        List<PeerState> relays =
            _relays.FindAll(relay => relay is { IsUp: true, IsRelayed: false } && MayUse(peer, relay.Member.RelaySlot));
        if (relays.FindAll(relay => SharesFamily(relay.Member, peer.Member)) is [_, ..] suitable)
        {
            relays = suitable;
        }

        // Both ends begin with the same relay, and pairs spread over all relays.
        int first = (_self.Number + peer.Member.Number) % Math.Max(relays.Count, 1);
        List<IPEndPoint> choices =
        [
            .. relays[first..].Concat(relays[..first])
                .Select(relay => new IPEndPoint(MeshAddresses.Of(peer.Member.Number, relay.Member.RelaySlot), port)),
            .. Reachable(peer),
        ];
        if (choices.Count > 0)
        {
            int current = peer.Attempts > 0 || peer.IsRelayed ? choices.FindIndex(choice => choice.Equals(peer.Endpoint)) : -1;
            Use(peer, choices[(current + 1) % choices.Count]);
            peer.NextAttempt = now + (++peer.Attempts <= choices.Count && peer.RoundTrip is not null ? _firstAttempt : _laterAttempt);
        }
    }

    /// <summary>
    /// Two handshakes that cross cancel each other, and both ends repeat them five seconds later, so they can cross for ever. A peer that
    /// is added anew begins one at once. The two ends do that at different times, and only where there is no session to lose.
    /// </summary>
    private void RestartHandshake(PeerState peer, TimeSpan now)
    {
        if (now < peer.NoRestartBefore)
        {
            return;
        }

        int period = _self.Number < peer.Member.Number ? 7 : 11;
        if (peer is { Endpoint: not null, Unanswered: > 0 } and ({ HasSession: false } or { Unanswered: > ProbesPerSession })
            && peer.Unanswered % period == 0)
        {
            actions.RemovePeer(peer.Key);
            actions.AddPeer(peer);
        }
    }

    private void Use(PeerState peer, IPEndPoint? endpoint)
    {
        if (endpoint is not null)
        {
            peer.Endpoint = endpoint;
            actions.SetEndpoint(peer);
        }
    }

    private void SendProbe(PeerState peer, TimeSpan now, ProbeKind? kind = null)
    {
        if (++peer.Unanswered == PeerState.MaxMisses + 1)
        {
            (peer.Knocks, peer.NextKnock) = (0, now);
        }

        peer.NextProbe = now + (peer.Unanswered < QuickProbes ? TickPeriod : PeriodOf(peer));
        if (peer.Endpoint is not null || peer.WantsEndpoint)
        {
            actions.Send(peer, NewProbe(peer, now, kind ?? (peer.ReadsVersion2 ? ProbeKind.Version2 : ProbeKind.Offer)));
        }
    }

    private Probe NewProbe(PeerState peer, TimeSpan now, ProbeKind kind) => new(
        kind,
        now,
        peer.Member.NextKey is { } next ? Knock.FingerprintOf(next) : 0,
        peer.Token,
        peer.Endpoint is { } seen && MeshAddresses.IsDirect(seen) ? seen : null,
        [.. _relays.Where(static relay => relay.IsUp).Select(static relay => relay.SeesUsAt).OfType<IPEndPoint>().Distinct()]);

    private void SendKnocks(PeerState peer, TimeSpan now)
    {
        peer.NextKnock = now + (++peer.Knocks < QuickKnocks ? TickPeriod : IsSmall ? _knockPeriod : SlowPeriod);
        var knock = new Knock(KnockKind.Request, _self.Number, Knock.FingerprintOf(peer.Key), actions.NewNonce());

        // An IPv6 address is seldom translated, so it is worth a try behind a home's router too.
        // A reachable peer's other endpoints wait until the preferred one has failed, or the quickest answer would decide.
        IEnumerable<IPEndPoint> announced = peer.Member.IsBehindNat
            ? peer.Member.Endpoints.Where(static endpoint => endpoint.AddressFamily == AddressFamily.InterNetworkV6)
            : Reachable(peer).Take(peer.IsRelayed || peer.Unanswered >= PeerState.MaxMisses ? int.MaxValue : 1);
        IEnumerable<IPEndPoint?> others = peer.IsUp && !peer.IsRelayed ? [] : announced.Concat(peer.Mapped).Append(peer.KnockedFrom);
        foreach (IPEndPoint target in others.Prepend(peer.Member.LanEndpoint).OfType<IPEndPoint>().Where(MeshAddresses.IsDirect).Distinct())
        {
            actions.Send(target, knock);
        }

        (peer.Nonce, peer.KnockedFrom) = (knock.Nonce, null);
    }
}
