using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Sites;

/// <summary>
/// After a drain or a host's loss, a site without data has a new node before its proxy has one. This moves such a young task once more.
/// </summary>
internal sealed class SiteFollower : QueueReconciler
{
    private const string AllSites = "*";
    private static readonly TimeSpan s_youth = TimeSpan.FromMinutes(10);

    /// <summary>The node that a site's task is to go to; null if it stays.</summary>
    public static Node? TargetOf(StoreView view, Service site, SwarmTask task, DateTimeOffset now)
    {
        if (task.Lineage?.Move is not null || now - task.CreatedAt() > s_youth)
        {
            return null;
        }

        var hasData = task.Spec.Container.Mounts.Any(mount => mount is { Type: Mount.Types.MountType.Volume }
            or { Type: Mount.Types.MountType.Bind, Readonly: false });
        var mayOverlap = !MoveLabels.IsStopFirst(site.Spec) && ServiceStates.FixedAddressList(task.Spec) is null
            && task.Spec.Placement?.MaxReplicas is null or 0;
        if (hasData || !mayOverlap)
        {
            return null;
        }

        var seen = SocketProxy.NodesFor(view, site);
        return seen.Contains(task.NodeId) ? null : seen.Select(view.Nodes.Get)
            .FirstOrDefault(node => node is not null && Filter.IsReady(node) && Volumes.VolumeCopy.Allows(site.Spec, node));
    }

    public override bool Wants(in StoreEvent change) => change.After is SwarmTask { Status.State: TaskState.Running } task
        && change.Before is SwarmTask { Status.State: < TaskState.Running }
        && (SocketProxy.MountsSocket(task.Spec) || SocketProxy.IsSite(task.ServiceAnnotations, task.Spec));

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(AllSites, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [AllSites];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        foreach (var site in view.Services.All.Where(service => SocketProxy.IsSite(service.Spec.Annotations, service.Spec.Task)))
        {
            foreach (var task in view.TasksOfService(site.Id).Where(IsAtRest))
            {
                if (TargetOf(view, site, task, now) is { } target)
                {
                    batch.ChangeTask(
                        task.Id, IsAtRest, (moving, write) => moving.Lineage.Move = new() { NodeId = target.Id, Since = write.Now });
                }
            }
        }
    }

    private static bool IsAtRest(SwarmTask task) =>
        task is { DesiredState: TaskState.Running, Status.State: TaskState.Running, Lineage: { Move: null }, Spec.Container: not null };
}
