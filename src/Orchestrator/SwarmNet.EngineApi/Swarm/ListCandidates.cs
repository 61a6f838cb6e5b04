using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>
/// Narrows a list through the store's indexes. The result has every object that can match, once, and the caller still applies all
/// filters to it.
/// </summary>
internal static class ListCandidates
{
    /// <summary>For any kind of object but tasks, whose listed names are made of several fields.</summary>
    public static IEnumerable<T> Of<T>(StoreTable<T> table, ApiFilters filters)
        where T : class, IMessage<T> =>
        Union(filters.Values("id"), table.WithIdPrefix)
        ?? Union(filters.Values("name"), table.WithNamePrefix)
        ?? Union(filters.Values("names"), table.WithNamePrefix)
        ?? table.All;

    /// <summary>Takes the index that yields the fewest tasks. <paramref name="services"/> and <paramref name="nodes"/> are ids.</summary>
    public static IEnumerable<SwarmTask> OfTasks(StoreView view, ApiFilters filters, HashSet<string> services, HashSet<string> nodes)
    {
        const string Stack = StoreView.StackLabel + "=";
        var stacks = filters.Values("label")
            .Where(label => label.Length > Stack.Length && label.StartsWith(Stack, StringComparison.Ordinal));
        List<IReadOnlyCollection<SwarmTask>>[] choices =
        [
            [.. services.Select(view.TasksOfService)],
            [.. nodes.Select(view.TasksOfNode)],
            [.. stacks.Take(1).Select(label => view.TasksOfStack(label[Stack.Length..]))],
        ];
        return choices.Where(groups => groups.Count > 0).MinBy(groups => groups.Sum(group => group.Count))?.SelectMany(group => group)
            ?? Union(filters.Values("id"), view.Tasks.WithIdPrefix)
            ?? view.Tasks.All;
    }

    private static IEnumerable<T>? Union<T>(IReadOnlyList<string> prefixes, Func<string, IEnumerable<T>> find)
        where T : class
    {
        // Without those that a shorter one covers, no object is read twice.
        List<string> shortest = [];
        foreach (var prefix in prefixes.Order(StringComparer.Ordinal))
        {
            if (shortest.Count == 0 || !prefix.StartsWith(shortest[^1], StringComparison.Ordinal))
            {
                shortest.Add(prefix);
            }
        }

        return shortest.Count == 0 ? null : shortest.SelectMany(find).Distinct<T>(ReferenceEqualityComparer.Instance);
    }
}
