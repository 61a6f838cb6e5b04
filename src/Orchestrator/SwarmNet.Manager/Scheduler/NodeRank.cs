namespace SwarmNet.Manager.Scheduler;

/// <summary>
/// How much a node wants a task; the smallest wins. Fields are compared in this order, the id only so that equal nodes have an order at all. What the two in the middle
/// are is the <see cref="Strategy"/>'s.
/// </summary>
internal readonly record struct NodeRank(int Failures, double Load, int Tasks, string NodeId) : IComparable<NodeRank>
{
    /// <summary>So many failures in five minutes push a node to the end.</summary>
    private const int MaxFailures = 5;

    /// <param name="node">The node.</param>
    /// <param name="task">The task to place, or the one that the node has just got.</param>
    /// <param name="strategy">The task's.</param>
    /// <param name="now">The time.</param>
    /// <param name="before">The rank with which it got that one.</param>
    /// <param name="outgoing">The service's <see cref="OutgoingTasks"/>.</param>
    public static NodeRank Of(
        NodeInfo node, SwarmTask task, Strategy strategy, DateTimeOffset now, NodeRank? before = null,
        ILookup<string, string>? outgoing = null)
    {
        var failures = node.RecentFailures(task, now) is >= MaxFailures and var many ? many : 0;
        var id = node.Node.Id;
        return strategy switch
        {
            Strategy.Binpack => new(failures, -node.ReservedShare, -node.ActiveTasks, id),

            // Exponential waits have no memory: whoever has won so far, the next to come is any node with the same chance, and only the winner draws again.
            Strategy.Random => new(failures, (before?.Load ?? 0) - Math.Log(Draw($"{task.Id} {id} {before is null}")), 0, id),
            _ => new(failures, node.StayingTasksOf(task.ServiceId, outgoing), node.ActiveTasks, id),
        };
    }

    /// <summary>
    /// The best rank that <see cref="Strategy.Spread"/> can give the node for any task. A node that takes no tasks comes after all others.
    /// </summary>
    public static NodeRank Floor(NodeInfo node) => new(Filter.IsReady(node.Node) ? 0 : int.MaxValue, 0, node.ActiveTasks, node.Node.Id);

    public int CompareTo(NodeRank other)
    {
        var order = Failures.CompareTo(other.Failures);
        order = order != 0 ? order : Load.CompareTo(other.Load);
        order = order != 0 ? order : Tasks.CompareTo(other.Tasks);
        return order != 0 ? order : string.CompareOrdinal(NodeId, other.NodeId);
    }

    /// <summary>Above 0 and at most 1. The ids of tasks are random enough, and a simulation's can be repeated.</summary>
    private static double Draw(string seed) => (BitConverter.ToUInt32(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(seed))) + 1.0) / (1L << 32);
}
