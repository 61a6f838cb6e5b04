using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Finds what is asked about among objects of all types: by id or name, else by a prefix of an id.</summary>
internal static class WhyLookup
{
    // Among thousands of tasks a short word is the start of some id by chance.
    private const int MinPrefix = 4;

    public static Explanation Explain(StoreView view, Explainer explainer, string key, string type)
    {
        if (type is not ("" or "task" or "service" or "node" or "network"))
        {
            throw new ApiException(400, $"\"{type}\" is not a type: give task, service, node or network");
        }

        var all = Candidates(view, explainer).Where(one => type.Length == 0 || one.Type == type).ToList();
        var found = all.FindAll(one => one.Id == key || one.Names.Contains(key, StringComparer.OrdinalIgnoreCase));
        if (found.Count == 0 && key.Length >= MinPrefix)
        {
            found = all.FindAll(one => one.Id.StartsWith(key, StringComparison.Ordinal) || one.ContainerId.StartsWith(key, StringComparison.Ordinal));
        }
        else if (found.Count > 1 && found.TrueForAll(one => one.Type == "node") && FormerAmong(view, found) is { } former)
        {
            return explainer.Of(former.Node);
        }
        else if (found.Count > 1 && found[0].Type != found[1].Type)
        {
            // Remedies name services without a type, and a network is often called as its service is.
            return found[0].Explain().With(new Reason(key, $"is also the name of a {found[1].Type}", $"see `swarm why {found[1].Id}`") { IsNote = true });
        }

        if (found.Count == 0 && type.Length == 0 && explainer.OfStack(key) is { } stack)
        {
            return stack;
        }

        if (found.Count == 0 && type.Length == 0 && ServicesOf(view, key) is { Count: > 0 } services)
        {
            throw new ApiException(404, $"{key} is a stack or a volume: ask about one of its services ({Wording.List(services)})");
        }

        var names = all.SelectMany(one => one.Names.Take(1)).Where(name => name.Length < 256 && !name.Any(char.IsControl));
        return found.Count switch
        {
            1 => found[0].Explain(),
            0 => throw new ApiException(404, $"no {(type.Length > 0 ? type : "service, task, node or network")} is called {key}{Suggest(key, names)}"),
            _ => throw new ApiException(400, $"{key} is ambiguous: give an id, such as that of {string.Join(" or ", found.Take(3).Select(one => $"{one.Type} {one.Id}"))}"),
        };
    }

    public static Service Service(StoreView view, string key)
    {
        try
        {
            return ObjectLookup.Service(view, key);
        }
        catch (ApiException missing) when (missing.Status == 404)
        {
            throw new ApiException(404, missing.Message + Suggest(key, view.Services.All.Select(service => service.Spec.Annotations.Name)));
        }
    }

    /// <summary>A host that has joined again has two entries of one name, and the old one is the trouble.</summary>
    private static FormerEntry? FormerAmong(StoreView view, List<Candidate> nodes) => nodes
        .Select(one => FormerEntry.Of(view.Nodes.Get(one.Id)!, view.Nodes.All)).OfType<FormerEntry>().MaxBy(entry => entry.Votes);

    private static List<string> ServicesOf(StoreView view, string stackOrVolume) =>
    [
        .. from service in view.Services.All
           let isInStack = service.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == stackOrVolume
           let volumes = service.Spec.Task?.Container?.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Volume) ?? []
           where isInStack || volumes.Any(mount => mount.Source == stackOrVolume)
           select service.Spec.Annotations.Name,
    ];

    // A stack's prefix is easily forgotten.
    private static string Suggest(string key, IEnumerable<string> names) =>
        Suggestion.For(names.FirstOrDefault(name => name.EndsWith("_" + key, StringComparison.Ordinal)) ?? key, names);

    private static IEnumerable<Candidate> Candidates(StoreView view, Explainer explainer) =>
    [
        .. view.Services.All.Select(service => new Candidate("service", service.Id, [service.Spec.Annotations.Name], () => explainer.Of(service))),
        .. view.Nodes.All.Select(node => new Candidate("node", node.Id, [node.Description?.Hostname ?? node.Id], () => explainer.Of(node))),
        .. view.Networks.All.Select(network => new Candidate("network", network.Id, [network.Spec.Annotations.Name], () => explainer.Of(network))),
        .. view.Tasks.All.GroupBy(SlotKey.Of).SelectMany(slot => slot.OrderByDescending(task => task.Lineage?.Generation).ThenByDescending(task => task.Meta?.CreatedAt).Select((task, age) =>
            new Candidate("task", task.Id, [.. age == 0 ? SlotNames(view, task) : [], TaskTemplate.NameOf(task)], () => explainer.Of(task), task.Status?.Container?.ContainerId ?? ""))),
        .. view.Services.All.SelectMany(service => service.History.Where(change => change.Failure is { } failure && view.Tasks.Get(failure.TaskId) is null)
            .Select(change => new Candidate("task", change.Failure.TaskId, [], () => explainer.Of(service, change.Failure)))),
    ];

    /// <summary>What the newest task of a slot is called too: <c>web.1</c>, <c>agent.node2</c>.</summary>
    private static string[] SlotNames(StoreView view, SwarmTask task) => task.ServiceAnnotations?.Name is not { Length: > 0 } service ? []
        : Wording.IsNamedBySlot(task) ? [$"{service}.{task.Slot}"]
        : [$"{service}.{view.Nodes.Get(task.NodeId)?.Description?.Hostname}", $"{service}.{task.NodeId}"];

    private sealed record Candidate(string Type, string Id, string[] Names, Func<Explanation> Explain, string ContainerId = "");
}
