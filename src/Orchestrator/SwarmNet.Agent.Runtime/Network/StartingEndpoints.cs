namespace SwarmNet.Agent.Network;

/// <summary>An endpoint that is not healthy yet, with the names that resolve to it.</summary>
/// <param name="Endpoint">The endpoint.</param>
/// <param name="OwnNames">The names of its own address.</param>
/// <param name="ServiceNames">The names of its VIP, or of its own address if it has none.</param>
internal sealed record StandIn(NetworkEndpoint Endpoint, List<string> OwnNames, List<string> ServiceNames);

/// <summary>A starting endpoint answers to each of its names that no healthy one has, except for <c>tasks.NAME</c>. Pure.</summary>
internal static class StartingEndpoints
{
    /// <summary>The name of a service's starting tasks while it has no healthy one. Its host name leads there within its project.</summary>
    public static string NameOf(string service) => $"starting.tasks.{service}";

    public static IEnumerable<StandIn> StandIns(IReadOnlyCollection<NetworkEndpoint> starting, IEnumerable<NetworkEndpoint> all)
    {
        if (starting.Count == 0)
        {
            return [];
        }

        var open = starting.SelectMany(NamesOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        open.ExceptWith(all.Where(endpoint => !endpoint.IsDisabled).SelectMany(NamesOf));
        return starting.Select(endpoint => new StandIn(
            endpoint,
            [endpoint.Name, .. endpoint.TaskAliases.Where(open.Contains), .. Waiting(endpoint)],
            [.. endpoint.Aliases.Prepend(endpoint.ServiceName).Where(open.Contains)]));

        string[] Waiting(NetworkEndpoint endpoint) => open.Contains(endpoint.ServiceName) ? [NameOf(endpoint.ServiceName)] : [];
    }

    private static IEnumerable<string> NamesOf(NetworkEndpoint endpoint) =>
        endpoint.TaskAliases.Concat(endpoint.Aliases).Append(endpoint.ServiceName);
}
