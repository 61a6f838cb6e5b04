using System.Net;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard.Paths;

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
        || peer.Member.IsBehindNat || peer.Member.RelaySlot > 0 || peer.HasPendingKey;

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
                (peer.RoundTrip, peer.Unanswered, peer.Attempts) = (now - probe.SentAt, 0, 0);
                peer.NextProbe = probe.SentAt + PeriodOf(peer);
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

        (peer.SeesUsAt, peer.KnownNextKey) = (probe.SeenAt, probe.KnownNextKey);
        if (probe.ChangesKey && peer.HasPendingKey)
        {
            ExpectKeyChange(peer, now);
        }
    }

    /// <summary>Takes a knock or its answer, which anybody may have sent.</summary>
    public void Receive(IPEndPoint source, Knock knock, TimeSpan now)
    {
        if (!_peers.TryGetValue(knock.Sender, out PeerState? peer) || knock.Receiver != Knock.FingerprintOf(_self.Key)
            || !MeshAddresses.IsDirect(source))
        {
            return;
        }

        if (!knock.IsAnswer)
        {
            actions.Send(source, new Knock(IsAnswer: true, _self.Number, Knock.FingerprintOf(peer.Key), knock.Nonce));
        }
        else if (knock.Nonce == peer.Nonce && (!peer.IsUp || peer.IsRelayed || source.Equals(peer.Member.LanEndpoint)))
        {
            Use(peer, source);
            (peer.Nonce, peer.NextAttempt) = (null, now + _laterAttempt);
        }
    }

    private static IEnumerable<IPEndPoint> Reachable(PeerState peer) =>
        peer.Member.IsBehindNat ? [] : peer.Member.Endpoints.Where(MeshAddresses.IsDirect);

    private static bool WantsBetterPath(PeerState peer) => !peer.IsUp || peer.IsRelayed
        || (peer.Knocks < QuickKnocks && peer.Member.LanEndpoint is { } lan && !lan.Equals(peer.Endpoint));

    /// <summary>
    /// A pair with a relay in it uses only relays in lower slots. Otherwise two relays could wrap each other's packets without end.
    /// </summary>
    private bool MayUse(PeerState peer, int slot) => slot == 0
        || ((_self.RelaySlot == 0 || slot < _self.RelaySlot) && (peer.Member.RelaySlot == 0 || slot < peer.Member.RelaySlot));

    private void Watch() => _watched = [.. _peers.Values.Where(peer => IsProbed(peer) || peer.IsRelayed)];

    private TimeSpan PeriodOf(PeerState peer) => IsSmall || (_self.IsBehindNat && peer.Member.RelaySlot > 0) ? _probePeriod : SlowPeriod;

    private void FailOver(PeerState peer, TimeSpan now)
    {
        List<IPEndPoint> relays =
        [
            .. _relays.Where(relay => relay is { IsUp: true, IsRelayed: false } && MayUse(peer, relay.Member.RelaySlot))
                .Select(relay => new IPEndPoint(MeshAddresses.Of(peer.Member.Number, relay.Member.RelaySlot), port)),
        ];

        // Both ends begin with the same relay, and pairs spread over all relays.
        int first = (_self.Number + peer.Member.Number) % Math.Max(relays.Count, 1);
        List<IPEndPoint> choices = [.. relays[first..], .. relays[..first], .. Reachable(peer)];
        if (choices.Count > 0)
        {
            int current = peer.Attempts > 0 || peer.IsRelayed ? choices.FindIndex(choice => choice.Equals(peer.Endpoint)) : -1;
            Use(peer, choices[(current + 1) % choices.Count]);
            peer.NextAttempt = now + (++peer.Attempts <= choices.Count && peer.RoundTrip is not null ? _firstAttempt : _laterAttempt);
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

    private void SendProbe(PeerState peer, TimeSpan now, bool changesKey = false)
    {
        if (++peer.Unanswered == PeerState.MaxMisses + 1)
        {
            (peer.Knocks, peer.NextKnock) = (0, now);
        }

        peer.NextProbe = now + (peer.Unanswered < QuickProbes ? TickPeriod : PeriodOf(peer));
        if (peer.Endpoint is not null || peer.WantsEndpoint)
        {
            actions.Send(peer, new Probe(
                now,
                peer.Member.NextKey is { } next ? Knock.FingerprintOf(next) : 0,
                changesKey,
                peer.Endpoint is { } seen && MeshAddresses.IsDirect(seen) ? seen : null,
                [.. _relays.Where(static relay => relay.IsUp).Select(static relay => relay.SeesUsAt).OfType<IPEndPoint>().Distinct()]));
        }
    }

    private void SendKnocks(PeerState peer, TimeSpan now)
    {
        peer.NextKnock = now + (++peer.Knocks < QuickKnocks ? TickPeriod : IsSmall ? _knockPeriod : SlowPeriod);
        var knock = new Knock(IsAnswer: false, _self.Number, Knock.FingerprintOf(peer.Key), actions.NewNonce());
        peer.Nonce = knock.Nonce;
        IEnumerable<IPEndPoint?> others = peer.IsUp && !peer.IsRelayed ? [] : Reachable(peer).Concat(peer.Mapped);
        foreach (IPEndPoint target in others.Prepend(peer.Member.LanEndpoint).OfType<IPEndPoint>().Where(MeshAddresses.IsDirect).Distinct())
        {
            actions.Send(target, knock);
        }
    }
}
