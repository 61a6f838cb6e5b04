using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>Finds the object that a path names: by whole id, then by name, then by a prefix of the id.</summary>
internal static class ObjectLookup
{
    public static Service Service(StoreView view, string key) =>
        Find("service", key, view.Services.Get, () => One(view.Services.FindByName(key)), view.Services.WithIdPrefix(key));

    public static SwarmTask Task(StoreView view, string key) => Find(
        "task",
        key,
        view.Tasks.Get,
        () => [.. view.Tasks.WithNamePrefix(key).Where(task => task.Annotations?.Name == key)],
        view.Tasks.WithIdPrefix(key));

    public static Secret Secret(StoreView view, string key) => Find(
        "secret",
        key,
        id => view.Secrets.Get(id) is { Deployment: null } secret ? secret : null,
        () => One(view.Secrets.FindByName(key) is { Deployment: null } secret ? secret : null),
        view.Secrets.WithIdPrefix(key).Where(secret => !secret.Internal));

    public static Config Config(StoreView view, string key) =>
        Find("config", key, view.Configs.Get, () => One(view.Configs.FindByName(key)), view.Configs.WithIdPrefix(key));

    public static Network Network(StoreView view, string key) =>
        Find("network", key, view.Networks.Get, () => One(view.Networks.FindByName(key)), view.Networks.WithIdPrefix(key));

    /// <summary>One of these networks.</summary>
    public static Network Network(IReadOnlyList<Network> networks, string key) => Find(
        "network",
        key,
        id => networks.FirstOrDefault(network => network.Id == id),
        () => [.. networks.Where(network => network.Spec.Annotations.Name == key)],
        networks.Where(network => network.Id.StartsWith(key, StringComparison.Ordinal)));

    /// <summary>A node, by id, host name or prefix of the id. Host names need not be unique.</summary>
    public static Node Node(StoreView view, string key) => Find(
        "node",
        key,
        view.Nodes.Get,
        () => [.. view.Nodes.WithNamePrefix(key).Where(node => node.Description?.Hostname.Length == key.Length)],
        view.Nodes.WithIdPrefix(key));

    private static T Find<T>(string kind, string key, Func<string, T?> byId, Func<IReadOnlyList<T>> byName, IEnumerable<T> byIdPrefix)
        where T : class
    {
        if (byId(key) is { } exact)
        {
            return exact;
        }

        var named = byName();
        var found = named.Count > 0 ? named : [.. byIdPrefix];
        return found.Count switch
        {
            1 => found[0],
            0 => throw new ApiException(404, $"{kind} {key} not found"),
            var count => throw new ApiException(400, $"{kind} {key} is ambiguous ({count} matches found)"),
        };
    }

    private static T[] One<T>(T? item)
        where T : class => item is null ? [] : [item];
}
