using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Scheduler;

/// <summary>The filters at work for equal tasks: which nodes may have them, and why the others may not. A node that changed is asked again alone.</summary>
internal sealed class FilterRun
{
    private readonly List<(Filter Filter, Func<NodeInfo, bool> Passes)> _active = [];
    private readonly Dictionary<string, Filter> _refusals = new(StringComparer.Ordinal);

    public FilterRun(StoreView view, SwarmTask task)
    {
        foreach (var filter in Filter.All.Concat(Filter.OfFeatures(view, task)))
        {
            if (filter.Prepare(task) is { } passes)
            {
                _active.Add((filter, passes));
            }
        }
    }

    /// <summary>Every rule that refuses the node, not only the first: whoever fixes one should not be surprised by the next.</summary>
    public IEnumerable<Filter> Refusing(NodeInfo node) => _active.Where(active => !active.Passes(node)).Select(active => active.Filter);

    public bool Passes(NodeInfo node)
    {
        foreach (var (filter, passes) in _active)
        {
            if (!passes(node))
            {
                _refusals[node.Node.Id] = filter;
                return false;
            }
        }

        _refusals.Remove(node.Node.Id);
        return true;
    }

    /// <summary>The node is gone: it refuses nothing any more.</summary>
    public void Forget(string nodeId) => _refusals.Remove(nodeId);

    /// <summary>Docker's sentence: the reasons with their counts, most frequent first.</summary>
    public string Explain() => string.Join("; ", _refusals.Values
        .CountBy(filter => filter)
        .OrderByDescending(reason => reason.Value)
        .ThenBy(reason => _active.FindIndex(active => active.Filter == reason.Key))
        .Select(reason => reason.Key.Explain(reason.Value)));
}
