using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard.Paths;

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

    /// <summary>When its next key is put into the device; null unless it has said that it changes its key.</summary>
    public TimeSpan? KeyChangeAt { get; set; }

    public bool IsUp => RoundTrip is not null && Unanswered <= MaxMisses;

    public bool IsRelayed => MeshAddresses.SlotOf(Endpoint) > 0;

    /// <summary>Whether <see cref="Endpoint"/> is likely to be out of date: the peer has spoken while its path counted as down.</summary>
    public bool WantsEndpoint { get; set; }

    public bool HasPendingKey => Member.NextKey is { } next && next != Key;
}
