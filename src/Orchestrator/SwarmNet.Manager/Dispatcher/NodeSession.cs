using System.Diagnostics.CodeAnalysis;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>One registration of one node. Its streams end when <see cref="Ended"/> is cancelled.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source holds no timer and no handle, and streams may outlive the session.")]
internal sealed class NodeSession(string nodeId, string sessionId, TimeSpan expiresAt)
{

    private readonly CancellationTokenSource _ended = new();
    private int _streams;

    /// <summary>How many calls of Session are open for it.</summary>
    public int Streams => Volatile.Read(ref _streams);

    public string NodeId { get; } = nodeId;

    /// <summary>Empty while the node has not come back after a change of leadership.</summary>
    public string SessionId { get; } = sessionId;

    /// <summary>When the node counts as down unless it beats before; on the dispatcher's monotonic clock.</summary>
    public TimeSpan ExpiresAt { get; set; } = expiresAt;

    /// <summary>When the next heartbeat should come, on the same clock.</summary>
    public TimeSpan BeatDueAt { get; set; } = expiresAt;

    /// <summary>When it was registered or began to be expected, on the same clock.</summary>
    public TimeSpan BeganAt { get; init; }

    /// <summary>Heartbeats so far.</summary>
    public long Beats { get; set; }

    /// <summary>Whether the node beats at once when <see cref="BeatsAsked"/> changes; a stock engine does not.</summary>
    public bool BeatsOnRequest { get; set; }

    public uint BeatsAsked { get; set; }

    /// <summary>It was ended by <see cref="LostHosts"/>.</summary>
    public bool IsLost { get; set; }

    /// <summary>What gossip and probes said when it expired.</summary>
    public NodeOutage.Types.Evidence Evidence { get; set; }

    /// <summary>The node has said that it leaves the swarm.</summary>
    public bool HasLeft { get; set; }

    /// <summary>The node only is expected; see <see cref="SessionId"/>.</summary>
    public bool IsExpected => SessionId.Length == 0;

    /// <summary>Cancelled when the session is replaced, expired or removed.</summary>
    public CancellationToken Ended => _ended.Token;

    public void CountStream(int change) => Interlocked.Add(ref _streams, change);

    public void End() => _ended.Cancel();
}
