using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Asks the scheduler's own filters about one view of the store: one reason for each rule, with the nodes grouped by what they have instead.</summary>
internal sealed class PlacementReasons(StoreView view)
{
    private const int MaxFacts = 5;

    private readonly Dictionary<string, NodeInfo> _nodes = new(StringComparer.Ordinal);

    /// <summary>Why none of these nodes takes the task; nothing when one would.</summary>
    public List<Reason> Of(string subject, SwarmTask task, IEnumerable<Node> nodes)
    {
        var filters = new FilterRun(view, task);
        var infos = nodes.Select(InfoOf).ToList();
        if (infos.Exists(filters.Passes))
        {
            return [];
        }

        return [.. infos.SelectMany(node => filters.Refusing(node).SelectMany(filter => NodeRefusal.Of(filter, task, node)).Distinct()
                .Select(refusal => (Node: Wording.Name(node.Node), Refusal: refusal)))
            .GroupBy(refused => (refused.Refusal.Need, refused.Refusal.Remedy))
            .OrderByDescending(rule => rule.Count())
            .Select(rule => new Reason(subject,
                $"needs {rule.Key.Need}, which rules out {rule.Count()} of {Wording.Count(view.Nodes.Count, "node")}", rule.Key.Remedy)
            {
                Lines = Lines([.. rule.GroupBy(refused => refused.Refusal.Fact, refused => refused.Node).OrderByDescending(fact => fact.Count()).ThenBy(fact => fact.Key, StringComparer.Ordinal)]),
            })];
    }

    private static List<string> Lines(List<IGrouping<string, string>> facts)
    {
        var lines = facts.Take(MaxFacts).Select(fact => $"{Wording.List(fact)}: {fact.Key}").ToList();
        return facts.Count <= MaxFacts ? lines : [.. lines, $"and {Wording.Count(facts.Skip(MaxFacts).Sum(fact => fact.Count()), "other node")}"];
    }

    private NodeInfo InfoOf(Node node)
    {
        if (!_nodes.TryGetValue(node.Id, out var info))
        {
            _nodes[node.Id] = info = new NodeInfo(node);
            foreach (var task in view.TasksOfNode(node.Id).Where(task => task.Status.State >= TaskState.Assigned))
            {
                info.Set(task);
            }
        }

        return info;
    }
}
