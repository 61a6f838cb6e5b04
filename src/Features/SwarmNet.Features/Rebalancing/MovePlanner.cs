using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Rebalancing;

/// <summary>
/// Finds moves in one view of the store, by the scheduler's filters, preferences and strategy; each counts as made for those after it. A move takes a task from a branch or node
/// with at least two more of them than another, or (binpack) from a node to a fuller one. Neither can be undone by another such move, so they come to an end.
/// </summary>
internal sealed class MovePlanner(StoreView view, DateTimeOffset now)
{
    private List<NodeInfo>? _nodes;

    private List<NodeInfo> Nodes => _nodes ??= [.. view.Nodes.All.Where(node => !SlotRestarter.IsNodeLost(node)).OrderBy(node => node.Id, StringComparer.Ordinal).Select(node => InfoOf(view, node))];

    /// <summary>The next move of a service without an <see cref="RebalanceRules.Obstacle"/>; null when none makes it better.</summary>
    /// <param name="service">The service.</param>
    /// <param name="isAutomatic">Only nodes that have stayed for a while get tasks. Those that flap never do.</param>
    /// <param name="evensNodes">Once the service is spread, its tasks also go to nodes with fewer tasks in all.</param>
    public PlannedMove? Next(Service service, bool isAutomatic, bool evensNodes = false)
    {
        if (view.TasksOfService(service.Id).FirstOrDefault(IsMovable) is not { } any)
        {
            return null;
        }

        // As a new task would be: the placement may have changed without an update.
        var sample = new SwarmTask(any) { Spec = service.Spec.Task };
        var filters = new FilterRun(view, sample);
        var search = new Search(
            sample,
            StrategyLabel.Of(view, service.Id),
            filters,
            Nodes.Where(node => node.ActiveTasksOf(service.Id) > 0 && Filter.IsReady(node.Node) && MovableOn(node, service).Any()).ToHashSet(),
            Nodes.Where(node => (isAutomatic ? Arrivals.SteadyAt(node.Node) : Arrivals.CalmAt(node.Node)) <= now && filters.Passes(node)).ToHashSet(),
            now);
        if ((search.Within(Nodes, 0) ?? (evensNodes ? search.ToEmptierNode(Nodes) : null)) is not var (from, to))
        {
            return null;
        }

        var task = MovableOn(from, service).MaxBy(task => (task.Status.State == TaskState.Running, task.Slot))!;
        var moved = new SwarmTask(task) { NodeId = to.Node.Id };
        moved.AssignedGenericResources.Clear();
        moved.AssignedGenericResources.AddRange(to.Generic.TryPick(to.Node, task.Spec.Resources?.Reservations?.Generic ?? []) ?? []);
        from.Remove(task.Id);
        to.Set(moved);
        return new(task.Id, Wording.Name(view, task), to.Node.Id, Wording.Name(from.Node), Wording.Name(to.Node));
    }

    // One that comes up for the first time is worth waiting for; one that keeps failing is not.
    private static bool IsMovable(SwarmTask task) => task.IsRunnable() && RestartRules.ShouldRestart(task)
        && (task.Status.State == TaskState.Running || (task.Status.State is >= TaskState.Assigned and < TaskState.Running && task.Lineage?.LastFailure is null));

    private static IEnumerable<SwarmTask> MovableOn(NodeInfo node, Service service) => node.Tasks.Where(task => task.ServiceId == service.Id && IsMovable(task));

    public static NodeInfo InfoOf(StoreView view, Node node)
    {
        var info = new NodeInfo(node);
        foreach (var task in view.TasksOfNode(node.Id))
        {
            info.Set(task);
        }

        return info;
    }

    /// <summary>One look for a node that can give a task of the service, and one that can take it.</summary>
    private sealed class Search(SwarmTask sample, Strategy strategy, FilterRun filters, HashSet<NodeInfo> givers, HashSet<NodeInfo> takers, DateTimeOffset now)
    {
        private readonly List<Func<Node, string?>> _levels = SpreadTree.Levels(sample);

        /// <summary>Between the branches of one preference first, then within each.</summary>
        public (NodeInfo From, NodeInfo To)? Within(List<NodeInfo> nodes, int level)
        {
            if (level == _levels.Count)
            {
                return Giver(nodes, level) is { } from && Taker(nodes) is { } to
                    && (strategy == Strategy.Binpack ? Rank(to).CompareTo(Rank(from)) < 0 : Count([from]) - Count([to]) >= 2) ? (from, to) : null;
            }

            var branches = Branches(nodes, level);
            return Fullest(branches) is { } fullest && branches.Where(takers.Overlaps).MinBy(Count) is { } emptiest && Count(fullest) - Count(emptiest) >= 2
                ? (Giver(fullest, level + 1)!, Taker(emptiest)!)
                : branches.Select(branch => Within(branch, level + 1)).FirstOrDefault(move => move is not null);
        }

        /// <summary>A move to a node with at least two tasks fewer in all, which leaves the service as well spread.</summary>
        public (NodeInfo From, NodeInfo To)? ToEmptierNode(List<NodeInfo> nodes)
        {
            var emptiestFirst = nodes.Where(takers.Contains).OrderBy(node => node.ActiveTasks).ToList();
            foreach (var from in nodes.Where(givers.Contains).OrderByDescending(node => node.ActiveTasks))
            {
                var emptier = emptiestFirst.TakeWhile(node => from.ActiveTasks - node.ActiveTasks >= 2);
                if (emptier.FirstOrDefault(node => Count([from]) > Count([node]) && KeepsPreferences(nodes, from, node)) is { } to)
                {
                    return (from, to);
                }
            }

            return null;
        }

        /// <summary>Wherever the two nodes are in different branches, the giver's has more tasks of the service.</summary>
        private bool KeepsPreferences(List<NodeInfo> nodes, NodeInfo from, NodeInfo to)
        {
            var (giving, taking) = (nodes, nodes);
            for (var level = 0; level < _levels.Count; level++)
            {
                giving = Branches(giving, level).Single(branch => branch.Contains(from));
                taking = Branches(taking, level).Single(branch => branch.Contains(to));
                if (!giving.Contains(to) && !IsEvenExchange(giving, taking, level))
                {
                    return false;
                }
            }

            return true;

            // Below the branches, the scheduler must agree, or a later move would undo this one.
            bool IsEvenExchange(List<NodeInfo> fuller, List<NodeInfo> emptier, int level) =>
                Count(fuller) > Count(emptier) && Giver(fuller, level + 1) == from && Taker(emptier) == to;
        }

        /// <summary>The node that the scheduler would think of last.</summary>
        private NodeInfo? Giver(List<NodeInfo> nodes, int level) =>
            level == _levels.Count ? nodes.Where(givers.Contains).MaxBy(Rank) : Giver(Fullest(Branches(nodes, level))!, level + 1);

        /// <summary>The node that the scheduler would choose.</summary>
        private NodeInfo? Taker(List<NodeInfo> nodes)
        {
            NodeInfo? chosen = null;
            SpreadTree.Build(nodes, sample, strategy, now, takers.Contains).TryPlace(sample, node => chosen = node, filters, now);
            return chosen;
        }

        private List<List<NodeInfo>> Branches(List<NodeInfo> nodes, int level) => [.. nodes.GroupBy(node => _levels[level](node.Node) ?? string.Empty).Select(branch => branch.ToList())];

        private List<NodeInfo>? Fullest(List<List<NodeInfo>> branches) => branches.Where(givers.Overlaps).MaxBy(Count);

        private int Count(List<NodeInfo> nodes) => nodes.Sum(node => node.ActiveTasksOf(sample.ServiceId));

        private NodeRank Rank(NodeInfo node) => NodeRank.Of(node, sample, strategy, now);
    }
}
