using SwarmNet.EngineApi.Http;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>The published ports that the nodes' firewalls do not allow, for the end of a deployment.</summary>
internal static class ClosedPortRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [FirewallCalls.ClosedPorts.Map((_, query) => List(api.Cluster().View, query))];

    /// <summary>The same problem on several nodes is one warning.</summary>
    public static List<string> List(StoreView view, ClosedPortsQuery query)
    {
        var warnings =
            from node in view.Nodes.All
            from problem in NodeProblems.Of(node)
            where problem.IsOfFirewalledPort && problem.ServiceIds.Select(view.Services.Get).OfType<Service>().Any(IsAskedFor)
            group Wording.Name(node) by $"{problem.Subject}: {problem.Text}; {problem.Remedy}" into same
            select $"{Wording.List(same.Order(StringComparer.Ordinal))}: {same.Key}";
        return [.. warnings.Order(StringComparer.Ordinal)];

        bool IsAskedFor(Service service) => (query.Service.Length == 0 || service.Id == query.Service)
            && (query.Stack.Length == 0 || service.Spec.Annotations.Labels.GetValueOrDefault(ReplicaNames.StackLabel) == query.Stack);
    }
}
