using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Paths;

// Key rotation. A device has one private key. A change ends its sessions for sending but not for receiving, so its packets wait in
// WireGuard's queue until there is a new session. A peer accepts the host's addresses from only one key, so it must move them after the
// last packet of the old session. It must also not begin a handshake before the host's own has arrived and been ignored, because two
// handshakes that cross cancel each other for five seconds. One round trip through both devices shows that both have happened:
//
//   1. The peer's probes say that it knows the next key, and give a token.
//   2. The host changes its key. A probe makes its device begin a handshake, which the peer's ignores.
//   3. The host knocks: KeyChanged. It cannot send in the tunnel now, so the token authenticates the knock.
//   4. The peer answers in the old session, which is behind all that the host's device had queued: KeyChangeSeen.
//   5. The host knocks: UseNewKey. The peer moves the addresses to the new key, and begins the handshake.
internal sealed partial class PathSelector
{
    /// <summary>A peer that has not followed by then does so when it finds the host silent.</summary>
    private static readonly TimeSpan _changeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Restarting a handshake drops the packets that wait for it. After a key change, WireGuard gets four tries first.</summary>
    private static readonly TimeSpan _restartDelay = TimeSpan.FromSeconds(17);

    private static readonly TimeSpan _minRetransmission = TimeSpan.FromMilliseconds(200);

    /// <summary>Removing a device's peer drops the packets that are being encrypted for it, so an old key stays a little longer.</summary>
    private static readonly TimeSpan _retirement = TimeSpan.FromSeconds(2);

    // Version 1 has no acknowledgement. Its host announces the change, waits the first time and changes. Its peer follows after the second.
    private static readonly TimeSpan _version1Announcement = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _version1Change = TimeSpan.FromMilliseconds(250);

    private TimeSpan? _keyChangeAt;
    private TimeSpan _keyChangedAt;

    /// <summary>When <see cref="Tick"/> must be called between two regular ticks; null when that is not needed.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <summary>Whether the device has its next key, and some peers have yet to follow.</summary>
    public bool IsChangingKey => _watched.Exists(static peer => peer.ChangeStep is not null);

    private void WakeAt(TimeSpan? time) => Deadline = Deadline is null || time < Deadline ? time : Deadline;

    private void RotateKeys(TimeSpan now)
    {
        Deadline = null;
        foreach (PeerState peer in _watched)
        {
            // A peer with a next key that falls silent has probably changed to it, and its knocks were lost.
            if (peer.KeyChangeAt <= now || peer is { HasPendingKey: true, RoundTrip: not null, Unanswered: > 2 * PeerState.MaxMisses })
            {
                FollowKey(peer, now);
            }

            if (peer.RetiredKey is { } retired && now >= peer.RetiredAt + _retirement)
            {
                actions.RemovePeer(retired);
                peer.RetiredKey = null;
            }

            peer.ChangeStep = now < _keyChangedAt + _changeTimeout ? peer.ChangeStep : null;
            if (peer.ChangeStep is { } step && peer.NextChangeKnock <= now)
            {
                SendChangeKnock(peer, step, now);
            }

            WakeAt(peer.ChangeStep is null ? null : peer.NextChangeKnock);
            WakeAt(peer.KeyChangeAt);
        }

        if (_self.NextKey is not { } next)
        {
            _keyChangeAt = null;
            return;
        }

        if (_keyChangeAt is null && _peers.Values.All(peer => AllowsKeyChange(peer, next)))
        {
            _keyChangeAt = now;
            foreach (PeerState peer in _peers.Values.Where(static peer => peer is { IsUp: true, ReadsVersion2: false }))
            {
                // Twice, because a peer that misses it is cut off for some seconds.
                SendProbe(peer, now, ProbeKind.Version1KeyChange);
                SendProbe(peer, now, ProbeKind.Version1KeyChange);
                (peer.Unanswered, _keyChangeAt) = (0, now + _version1Announcement);
            }
        }

        if (_keyChangeAt <= now)
        {
            ChangeKey(next, now);
        }

        WakeAt(_keyChangeAt);
    }

    /// <summary>A peer that answers while its process is down holds the rotation back. Members take turns by their numbers.</summary>
    private bool AllowsKeyChange(PeerState peer, WireGuardKey next) => peer.Unanswered > 3 * PeerState.MaxMisses
        || (peer is { IsUp: true, Unanswered: 0, KeyChangeAt: null, ChangeStep: null } && peer.KnownNextKey == Knock.FingerprintOf(next)
            && (peer.TheirToken != 0 || !peer.ReadsVersion2) && !(peer.HasPendingKey && peer.Member.Number < _self.Number));

    private void ChangeKey(WireGuardKey next, TimeSpan now)
    {
        List<PeerState> told = [.. _peers.Values.Where(static peer => peer.IsUp)];
        (_self, _keyChangeAt, _keyChangedAt) = (_self with { Key = next, NextKey = null }, null, now);
        actions.UseNextKey();
        _watched.ForEach(peer => EndSession(peer, now));
        told.ForEach(peer => SendProbe(peer, now));
        foreach (PeerState peer in told.Where(static peer => peer.ReadsVersion2))
        {
            peer.ChangeToken = peer.TheirToken;
            SendChangeKnock(peer, KnockKind.KeyChanged, now);
        }
    }

    private static void EndSession(PeerState peer, TimeSpan now) => (peer.HasSession, peer.NoRestartBefore) = (false, now + _restartDelay);

    private void SendChangeKnock(PeerState peer, KnockKind step, TimeSpan now)
    {
        (peer.ChangeStep, peer.NextChangeKnock) = (step, now + _minRetransmission + (2 * peer.RoundTrip.GetValueOrDefault()));
        WakeAt(peer.NextChangeKnock);
        if (peer.Endpoint is { } endpoint)
        {
            actions.Send(endpoint, new Knock(step, _self.Number, Knock.FingerprintOf(peer.Key), peer.ChangeToken));
        }
    }

    private void ReceiveKeyNews(PeerState peer, Probe probe, TimeSpan now)
    {
        (peer.KnownNextKey, peer.TheirToken) = (probe.KnownNextKey, probe.Token);
        if (probe.Kind == ProbeKind.Version1KeyChange && peer.HasPendingKey)
        {
            WakeAt(peer.KeyChangeAt ??= now + _version1Change);
        }
        else if (probe.Kind == ProbeKind.KeyChangeSeen && peer.ChangeStep == KnockKind.KeyChanged)
        {
            SendChangeKnock(peer, KnockKind.UseNewKey, now);
        }
    }

    private void ReceiveChangeKnock(PeerState peer, Knock knock, TimeSpan now)
    {
        if (!peer.HasPendingKey || knock.Nonce != peer.Token)
        {
            return;
        }

        if (knock.Kind == KnockKind.KeyChanged)
        {
            // The peer cannot reply yet, so this probe does not count as one that it misses.
            actions.Send(peer, NewProbe(peer, now, ProbeKind.KeyChangeSeen));
        }
        else
        {
            FollowKey(peer, now);
        }
    }

    private void FollowKey(PeerState peer, TimeSpan now)
    {
        if (peer.RetiredKey is { } older)
        {
            actions.RemovePeer(older);
        }

        (peer.RetiredKey, peer.RetiredAt, peer.Key, peer.KeyChangeAt) = (peer.Key, now, peer.Member.NextKey!.Value, null);
        EndSession(peer, now);
        actions.AddPeer(peer);
        SendProbe(peer, now);
    }
}
