using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// A silent host is marked down within seconds, so that traffic leaves it. Its tasks with data keep their slots until it has been silent
/// for three heartbeat periods, because a replacement may start without that data. <see cref="NodeMonitor"/> ends the grace. Pure.
/// </summary>
internal static class OutageGrace
{
    /// <summary>Gives an outage that begins now its grace, if the node needs one.</summary>
    public static void Begin(StoreView view, Node node, NodeOutage outage, TimeSpan heartbeatPeriod)
    {
        if (outage.Evidence is Evidence.Left or Evidence.ShutDown || !view.TasksOfNode(node.Id).Any(task => HasData(node, task)))
        {
            return;
        }

        // The ordinary timeout counts from the last heartbeat, which may have come a whole period before the silence.
        var periods = 1;
        if (outage.Evidence == Evidence.HostSilent)
        {
            periods = outage.AfterElection ? 6 : 3;
        }

        outage.GraceEndsAt = outage.DownAt + (periods * heartbeatPeriod).ToDuration();
    }

    /// <summary>Whether the node is down, and its tasks with data are still waited for.</summary>
    public static bool IsRunning(Node? node) => EndOf(node) is not null;

    /// <summary>Null unless the grace is running.</summary>
    public static DateTimeOffset? EndOf(Node? node) =>
        node is { Status.State: NodeState.Down, Outages: [.., { UpAt: null, GraceEndsAt: { } end }] } ? end.ToDateTimeOffset() : null;

    /// <summary>Whether the task keeps its slot although its node is down. A drain ends the wait.</summary>
    public static bool Keeps(Node? node, SwarmTask task) => IsRunning(node) && !node.IsDrained() && HasData(node!, task);

    public static void End(StoreTransaction transaction, string nodeId)
    {
        if (transaction.View.Nodes.Get(nodeId) is { } stored && IsRunning(stored))
        {
            var node = stored.Clone();
            node.Outages[^1].GraceEndsAt = null;
            transaction.Update(node);
        }
    }

    private static bool HasData(Node node, SwarmTask task)
    {
        if (task.IsFinished() || task.Spec?.Container is not { } container)
        {
            return false;
        }

        // Only the node knows the volumes that an image declares.
        return container.Mounts.Any(mount => mount is { Readonly: false, Type: Mount.Types.MountType.Volume or Mount.Types.MountType.Bind })
            || node.AnonymousVolumes.Any(volume => volume.ServiceId == task.ServiceId);
    }
}
