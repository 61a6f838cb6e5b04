namespace SwarmNet.Features.DeadNodes;

/// <summary>What the rule says of one dead worker. Pure.</summary>
/// <param name="Node">The worker.</param>
/// <param name="Since">When it went down, or joined if it has never reported.</param>
/// <param name="Patience">For how long it may be away.</param>
/// <param name="IsOwn">Its own label says so, not the swarm's.</param>
/// <param name="Rule">That label, in words.</param>
internal sealed record Removal(Node Node, DateTimeOffset Since, TimeSpan Patience, bool IsOwn, string Rule)
{
    /// <summary>Nobody can come back to a swarm without a leader: a new one waits this long, or the rule's time if that is less.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    /// <summary>Null for a node that is alive, that is or is to be a manager, or that no label condemns.</summary>
    public static Removal? Of(Node node, Cluster? cluster)
    {
        if (!IsDead(node) || node.Role == NodeRole.Manager || node.Spec?.DesiredRole == NodeRole.Manager || node.ManagerStatus is { RaftId: not 0 })
        {
            return null;
        }

        var isOwn = DeadNodeLabel.Of(node.Spec?.Annotations) is not null;
        var labels = isOwn ? node.Spec!.Annotations : cluster?.Spec?.Annotations;
        return DeadNodeLabel.Patience(labels) is { } patience
            ? new(node, DeadSince(node), patience, isOwn, $"{(isOwn ? "its" : "the swarm's")} label {DeadNodeLabel.Name}={DeadNodeLabel.Of(labels)}")
            : null;
    }

    /// <summary>One that got its certificate and never opened a session is not Down before the next election: nobody expects its heartbeats.</summary>
    public static bool IsDead(Node node) => node.Status?.State == NodeState.Down || HasNeverReported(node);

    public static bool HasNeverReported(Node node) => node is { Description: null, Status: null or { State: not NodeState.Ready, Addr.Length: 0 } };

    /// <summary>Of a node that is down, and was before outages were kept, the last change is the latest that it can have been.</summary>
    public static DateTimeOffset DeadSince(Node node) =>
        (HasNeverReported(node) ? node.Meta?.CreatedAt : node.Outages is [.., { UpAt: null } outage] ? outage.DownAt : node.Meta?.UpdatedAt)?.ToDateTimeOffset() ?? DateTimeOffset.UnixEpoch;

    /// <summary>When it goes, under a leader that has been there since <paramref name="ledSince"/>.</summary>
    public DateTimeOffset At(DateTimeOffset ledSince)
    {
        var (byRule, byLeader) = (Since + Patience, ledSince + (Patience < Grace ? Patience : Grace));
        return byRule > byLeader ? byRule : byLeader;
    }

    /// <summary>For the event and the log.</summary>
    public string ReasonAt(DateTimeOffset now) =>
        $"{(HasNeverReported(Node) ? "joined and never reported" : "down")} for {Wording.Span(now - Since)}, and removed by {Rule}";
}
