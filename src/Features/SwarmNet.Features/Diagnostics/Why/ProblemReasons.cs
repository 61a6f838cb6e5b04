namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>What nodes report that they cannot apply or read, as reasons of a node or of the services that it affects.</summary>
internal sealed class ProblemReasons(StoreView view)
{
    private List<(Node Node, NodeProblem Problem)> All =>
        field ??= [.. view.Nodes.All.SelectMany(node => ProblemsOf(view, node), (node, problem) => (node, problem))];

    public static IEnumerable<Reason> Of(StoreView view, Node node) =>
        ProblemsOf(view, node).Select(problem => ReasonOf(Wording.Name(node), problem));

    /// <summary>The same problem on several nodes is one reason.</summary>
    public IEnumerable<Reason> Of(Service service) => All.Where(one => Affects(one.Node, one.Problem, service))
        .GroupBy(one => (one.Problem.Subject, one.Problem.Text, one.Problem.Remedy))
        .Select(same => ReasonOf(
            Wording.List(same.Select(one => Wording.Name(one.Node)).Order(StringComparer.Ordinal)), same.First().Problem));

    /// <summary>The broken paths from some nodes to the tasks of some services.</summary>
    public IEnumerable<Reason> OfPaths(HashSet<string> nodeIds, IEnumerable<string> serviceIds) =>
        from one in All
        where one.Problem.PeerTaskId.Length > 0 && nodeIds.Contains(one.Node.Id) && one.Problem.ServiceIds.Intersect(serviceIds).Any()
        select ReasonOf(Wording.Name(one.Node), one.Problem);

    /// <summary>Names the other end of a broken path. The path to a node that is down is no problem of its own.</summary>
    private static IEnumerable<NodeProblem> ProblemsOf(StoreView view, Node node) =>
        from problem in NodeProblems.Of(node)
        let peer = view.Tasks.Get(problem.PeerTaskId) is { } task ? view.Nodes.Get(task.NodeId) : null
        where peer?.Status.State != NodeState.Down
        select peer is null ? problem : new NodeProblem(problem) { Subject = $"{problem.Subject} ({Wording.Name(peer)})" };

    private static Reason ReasonOf(string nodes, NodeProblem problem) =>
        new(nodes, $"{problem.Subject}: {problem.Text}", problem.Remedy) { IsNote = problem.IsWarning };

    // Every node serves the routing mesh, also for services that have no task on it.
    private bool Affects(Node node, NodeProblem problem, Service service) => problem.ServiceIds.Contains(service.Id)
        || (problem.AffectsAllTasks && (NetworkRules.HasIngressPort(service.Spec)
            || view.TasksOfService(service.Id).Any(task => task.NodeId == node.Id && task.IsRunnable())));
}
