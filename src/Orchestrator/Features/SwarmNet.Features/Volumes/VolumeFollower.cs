using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>The policy <c>follow</c>: begins a move for a pending task when the node with its volumes is up but refuses the task.</summary>
internal sealed class VolumeFollower : QueueReconciler
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(5);

    // Only tasks that the scheduler has parked are of interest, and those are looked at by the clock.
    public override bool Wants(in StoreEvent change) => change.After is SwarmTask task && IsParked(task);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((SwarmTask)change.After!).Id, now);

    /// <summary>The move that would let the task start; null if none is needed or possible now.</summary>
    public static (string SourceId, string TargetId, List<string> Names)? NextMove(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (view.Services.Get(task.ServiceId)?.Spec is not { } spec || !VolumePolicy.Follows(view, spec))
        {
            return null;
        }

        var uses = VolumeUse.Of(task);
        var homes = VolumeRouter.Homes(view, spec, uses).ConvertAll(copies => copies[0]);
        var names = homes.ConvertAll(home => home.Volume.Name);
        var sources = homes.Select(home => view.Nodes.Get(home.NodeId)).Distinct().ToList();
        var failed = VolumeMoves.All(view).Select(one => one.Move).Where(move => move.Names.Intersect(names).Any()).ToList();

        // A host that shuts down would cut the copy off, and it will be back. Tasks of other slots are not stopped for this one.
        if (sources.Exists(node => node is null || !VolumeMoves.CanCopy(node) || node.Description.IsShuttingDown
                || VolumeMoves.Users(view, node.Id, names).Exists(user => SlotKey.Of(user) != SlotKey.Of(task)))
            || failed.Exists(move => move.Failure.Length == 0 || now < RetryAt(move)))
        {
            return null;
        }

        var filters = new FilterRun(view, task);
        var nodes = view.Nodes.All.OrderBy(node => node.Id, StringComparer.Ordinal).Select(node => VolumeMoves.InfoOf(view, node, names))
            .ToList();
        var target = nodes.Find(node => sources.Contains(node.Node) && filters.Passes(node));
        foreach (var avoidsFailed in (bool[])[true, false])
        {
            bool IsOffered(NodeInfo node) => VolumeMoves.CanCopy(node.Node) && VolumeMoves.Users(view, node.Node.Id, names).Count == 0
                && !(avoidsFailed && failed.Exists(move => move.TargetId == node.Node.Id));
            _ = target is not null || SpreadTree.Build(nodes, task, StrategyLabel.Of(view, task.ServiceId), filters, now, IsOffered)
                .TryPlace(task, node => target = node, filters, now);
        }

        return target is not null && sources.Find(node => node!.Id != target.Node.Id) is { } source
            ? (source.Id, target.Node.Id, [.. homes.Where(home => home.NodeId == source.Id).Select(home => home.Volume.Name).Distinct()])
            : null;
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.TasksOfNode("").Where(IsParked).Select(task => task.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Tasks.Get(id) is not { } task || !IsParked(task))
        {
            return;
        }

        Queue.Mark(id, now + s_period);
        if (NextMove(view, task, now) is not null)
        {
            batch.Add(transaction =>
            {
                if (transaction.View.Tasks.Get(id) is { } current && IsParked(current)
                    && NextMove(transaction.View, current, now) is var (source, target, names))
                {
                    VolumeMoves.Begin(transaction, $"{id}-{transaction.View.Index}", source, target, names);
                }

                return true;
            });
        }
    }

    private static bool IsParked(SwarmTask task) =>
        task is { NodeId.Length: 0, Status.State: TaskState.Pending, DesiredState: <= TaskState.Complete }
        && task.Status.Err.StartsWith(VolumeRouter.Waiting, StringComparison.Ordinal);

    private static DateTimeOffset RetryAt(VolumeMove move) => move.FailedAt.ToDateTimeOffset()
        + (s_firstRetry * (1 << (int)Math.Min(move.Failures, 6)));
}
