namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// For how long this leader has seen each node down. It adds up short steps, so a clock that jumps ahead cannot end a fence early.
/// A new leader begins again.
/// </summary>
internal sealed class DownTimes
{
    private const long MaxStepTicks = TimeSpan.TicksPerSecond;

    private readonly Dictionary<string, (DateTimeOffset? Since, DateTimeOffset SeenAt, TimeSpan Total)> _nodes = [];

    /// <summary>Notes that the node is still down, in the outage that began at <paramref name="since"/>.</summary>
    public TimeSpan Seen(string nodeId, DateTimeOffset? since, DateTimeOffset now)
    {
        var total = _nodes.TryGetValue(nodeId, out var last) && last.Since == since
            ? last.Total + TimeSpan.FromTicks(Math.Clamp((now - last.SeenAt).Ticks, 0, MaxStepTicks))
            : TimeSpan.Zero;
        _nodes[nodeId] = (since, now, total);
        return total;
    }

    public void Forget(string nodeId) => _nodes.Remove(nodeId);

    public void Clear() => _nodes.Clear();
}
