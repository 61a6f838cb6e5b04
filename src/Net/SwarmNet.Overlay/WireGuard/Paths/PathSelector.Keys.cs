using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard.Paths;

// Key rotation. A device has one private key, and a change ends its sessions for sending but not for receiving. So the host tells its
// peers in the old session and changes its key. They replace their entry a moment later and begin the handshake. Meanwhile its packets
// wait in WireGuard's queue.
internal sealed partial class PathSelector
{
    /// <summary>For the announcement to be encrypted and sent, which takes two passes on a relayed path.</summary>
    private static readonly TimeSpan _announcementTime = TimeSpan.FromMilliseconds(100);

    /// <summary>For the peer to change its key, and for its own handshake to be ignored here, so that none crosses ours.</summary>
    private static readonly TimeSpan _changeTime = TimeSpan.FromMilliseconds(250);

    private TimeSpan? _keyChangeAt;

    /// <summary>When <see cref="Tick"/> must be called between two regular ticks; null when that is not needed.</summary>
    public TimeSpan? Deadline { get; private set; }

    private void ExpectKeyChange(PeerState peer, TimeSpan now) => WakeAt(peer.KeyChangeAt ??= now + _changeTime);

    private void WakeAt(TimeSpan? time) => Deadline = Deadline is null || time < Deadline ? time : Deadline;

    private void RotateKeys(TimeSpan now)
    {
        Deadline = null;
        foreach (PeerState peer in _watched)
        {
            // A peer with a next key that falls silent has probably changed to it, and its announcement was lost.
            if (peer.KeyChangeAt <= now || peer is { HasPendingKey: true, RoundTrip: not null, Unanswered: > 2 * PeerState.MaxMisses })
            {
                WireGuardKey old = peer.Key;
                (peer.Key, peer.KeyChangeAt) = (peer.Member.NextKey!.Value, null);
                actions.ReplacePeer(peer, old);
                SendProbe(peer, now);
            }

            WakeAt(peer.KeyChangeAt);
        }

        if (_self.NextKey is not { } next)
        {
            _keyChangeAt = null;
        }
        else if (_keyChangeAt <= now)
        {
            List<PeerState> told = [.. _peers.Values.Where(static peer => peer.IsUp)];
            (_self, _keyChangeAt) = (_self with { Key = next, NextKey = null }, null);
            actions.UseNextKey();
            told.ForEach(peer => SendProbe(peer, now));
        }
        else if (_keyChangeAt is null && _peers.Values.All(peer => AllowsKeyChange(peer, next)))
        {
            _keyChangeAt = now + _announcementTime;
            foreach (PeerState peer in _peers.Values.Where(static peer => peer.IsUp))
            {
                // Twice, because a peer that misses it is cut off for some seconds.
                SendProbe(peer, now, changesKey: true);
                SendProbe(peer, now, changesKey: true);
                peer.Unanswered = 0;
            }
        }

        WakeAt(_keyChangeAt);
    }

    /// <summary>A peer that answers while its process is down holds the rotation back. Members take turns by their numbers.</summary>
    private bool AllowsKeyChange(PeerState peer, WireGuardKey next) => peer.Unanswered > 3 * PeerState.MaxMisses
        || (peer is { IsUp: true, Unanswered: 0, KeyChangeAt: null } && peer.KnownNextKey == Knock.FingerprintOf(next)
            && !(peer.HasPendingKey && peer.Member.Number < _self.Number));
}
