using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Rebalancing;

/// <summary>From when a node that joined, came back or was made active is worth moving tasks to. All of it stands on the node.</summary>
internal static class Arrivals
{
    /// <summary>So long it must have stayed. Nodes that come together are thereby filled together.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromSeconds(30);

    // As for `why`: it flaps while it has been down so often within an hour.
    private const int Flaps = 3;

    /// <summary>When it no longer flaps.</summary>
    public static DateTimeOffset CalmAt(Node node) => node.Outages.Count < Flaps ? DateTimeOffset.MinValue : node.Outages[^Flaps].DownAt.ToDateTimeOffset().AddHours(1);

    /// <summary>When it no longer flaps, and has stayed.</summary>
    public static DateTimeOffset SteadyAt(Node node) => new[] { node.Meta.CreatedAt, node.ActivatedAt, node.Outages.LastOrDefault()?.UpAt }
        .Select(came => (came?.ToDateTimeOffset() ?? DateTimeOffset.UnixEpoch) + Probation).Append(CalmAt(node)).Max();

    /// <summary>When the last of the nodes that take tasks became steady, and when the next will.</summary>
    public static (DateTimeOffset? Last, DateTimeOffset? Next) Around(StoreView view, DateTimeOffset now)
    {
        var times = view.Nodes.All.Where(Filter.IsReady).Select(node => (DateTimeOffset?)SteadyAt(node)).ToList();
        return (times.Where(time => time <= now).Max(), times.Where(time => time > now).Min());
    }
}
