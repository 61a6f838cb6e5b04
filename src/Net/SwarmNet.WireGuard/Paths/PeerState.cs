using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Paths;

/// <summary>What a <see cref="PathSelector"/> knows of one peer. Only the selector writes it.</summary>
internal sealed class PeerState(PeerMeshMember member)
{
    /// <summary>A path has failed when so many probes in a row have no reply a second after the last of them.</summary>
    public const int MaxMisses = 3;

    public PeerMeshMember Member { get; set; } = member;

    /// <summary>The member's key, or its next key from the moment when the peer has changed to that.</summary>
    public WireGuardKey Key { get; set; } = member.Key;

    /// <summary>What the device has, as last set or observed. WireGuard itself follows the source of the peer's packets.</summary>
    public IPEndPoint? Endpoint { get; set; }

    /// <summary>Null until a probe has been answered.</summary>
    public TimeSpan? RoundTrip { get; set; }

    /// <summary>Whether a probe has been answered since either end last changed its key.</summary>
    public bool HasSession { get; set; }

    /// <summary>Probes that have been due since the last reply.</summary>
    public int Unanswered { get; set; }

    public TimeSpan NextProbe { get; set; }

    /// <summary>Endpoints that have been tried since the last reply.</summary>
    public int Attempts { get; set; }

    /// <summary>The earliest time at which the endpoint is given up.</summary>
    public TimeSpan NextAttempt { get; set; }

    /// <summary>Rounds of knocks since there was last a reason to expect another result.</summary>
    public int Knocks { get; set; }

    public TimeSpan NextKnock { get; set; }

    /// <summary>Of the last round of knocks; null once an answer to it has been used.</summary>
    public ulong? Nonce { get; set; }

    /// <summary>Where it says that relays see it.</summary>
    public ValueList<IPEndPoint> Mapped { get; set; }

    /// <summary>Where it says that it sees this host.</summary>
    public IPEndPoint? SeesUsAt { get; set; }

    /// <inheritdoc cref="Probe.KnownNextKey"/>
    public ulong KnownNextKey { get; set; }

    /// <summary>Where its last knock came from, which anybody may have forged.</summary>
    public IPEndPoint? KnockedFrom { get; set; }

    /// <summary>What its last probe says. It may be restarted as an older release at any time.</summary>
    public bool ReadsVersion2 { get; set; }

    /// <summary>What its knocks must quote when it changes its key. Each next key gets a new one.</summary>
    public ulong Token { get; set; }

    /// <summary>The <see cref="Token"/> that it has for this host, as its last probe says.</summary>
    public ulong TheirToken { get; set; }

    /// <summary>The knock that is repeated while it follows this host's key; null before the change, and once it has answered.</summary>
    public KnockKind? ChangeStep { get; set; }

    /// <summary><see cref="TheirToken"/> at the moment of the change.</summary>
    public ulong ChangeToken { get; set; }

    public TimeSpan NextChangeKnock { get; set; }

    /// <summary>When its next key is put into the device; null unless it has announced a change in version 1.</summary>
    public TimeSpan? KeyChangeAt { get; set; }

    /// <summary>Its previous key, while the device still has that. No address belongs to it.</summary>
    public WireGuardKey? RetiredKey { get; set; }

    public TimeSpan RetiredAt { get; set; }

    /// <summary>Until then, a handshake that follows a key change is not restarted.</summary>
    public TimeSpan NoRestartBefore { get; set; }

    public bool IsUp => RoundTrip is not null && Unanswered <= MaxMisses;

    public bool IsRelayed => MeshAddresses.SlotOf(Endpoint) > 0;

    /// <summary>Whether <see cref="Endpoint"/> is likely to be out of date: the peer has spoken while its path counted as down.</summary>
    public bool WantsEndpoint { get; set; }

    public bool HasPendingKey => Member.NextKey is { } next && next != Key;
}
