namespace SwarmNet.Features.Fencing;

/// <summary>The leader's half of <c>swarmnet.fence-after</c>: no replacement starts while the task may still run.</summary>
internal sealed class FencingFeature : ManagerFeature
{
    // For the node's timer, the default drain, and a deposed leader that still answered heartbeats.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_defaultGrace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_defaultHeartbeat = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_lookAgain = TimeSpan.FromMinutes(1);

    public override DateTimeOffset? HoldsSlotUntil(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        var period = view.Cluster?.Spec?.Dispatcher?.HeartbeatPeriod?.ToTimeSpan() is { Ticks: > 0 } set ? set : s_defaultHeartbeat;
        if (Fence.Of(task, period) is not { } fence || view.Nodes.Get(task.NodeId) is not { } node)
        {
            return null;
        }

        if (node.Status?.State != NodeState.Down)
        {
            // The node will report the task's end, or go down.
            return now + s_lookAgain;
        }

        // Its last heartbeat was answered before that.
        var down = (node.Outages is [.., { UpAt: null } outage] ? outage.DownAt : node.Meta.UpdatedAt).ToDateTimeOffset();
        var beforeSignal = new TimeSpan(view.Features.Sum(feature => feature.TimeBeforeSignal(task).Ticks));
        return down + fence + beforeSignal + (task.Spec.Container.StopGracePeriod?.ToTimeSpan() ?? s_defaultGrace) + s_margin;
    }
}
