namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>What nodes report that they cannot apply or read, as reasons of a node or of the services that it affects.</summary>
internal sealed class ProblemReasons(StoreView view)
{
    private List<(Node Node, NodeProblem Problem)> All =>
        field ??= [.. view.Nodes.All.SelectMany(NodeProblems.Of, (node, problem) => (node, problem))];

    public static IEnumerable<Reason> Of(Node node) => NodeProblems.Of(node).Select(problem => ReasonOf(Wording.Name(node), problem));

    /// <summary>The same problem on several nodes is one reason.</summary>
    public IEnumerable<Reason> Of(Service service) => All.Where(one => Affects(one.Node, one.Problem, service))
        .GroupBy(one => (one.Problem.Subject, one.Problem.Text, one.Problem.Remedy))
        .Select(same => ReasonOf(
            Wording.List(same.Select(one => Wording.Name(one.Node)).Order(StringComparer.Ordinal)), same.First().Problem));

    private static Reason ReasonOf(string nodes, NodeProblem problem) =>
        new(nodes, $"{problem.Subject}: {problem.Text}", problem.Remedy) { IsNote = problem.IsWarning };

    // Every node serves the routing mesh, also for services that have no task on it.
    private bool Affects(Node node, NodeProblem problem, Service service) => problem.ServiceIds.Contains(service.Id)
        || (problem.AffectsAllTasks && (NetworkRules.HasIngressPort(service.Spec)
            || view.TasksOfService(service.Id).Any(task => task.NodeId == node.Id && task.IsRunnable())));
}
