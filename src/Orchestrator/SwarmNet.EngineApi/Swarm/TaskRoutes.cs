using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The routes under <c>/tasks</c>.</summary>
internal sealed class TaskRoutes(Func<ClusterAccess> cluster)
{
    public IEnumerable<ApiRoute> All => [new("GET", "/tasks", ListAsync), new("GET", "/tasks/{id}", InspectAsync)];

    private Task InspectAsync(ApiRequest request)
    {
        var task = ObjectLookup.Task(cluster().View, request["id"]);
        return request.WriteJsonAsync(200, json => TaskJson.Write(json, task));
    }

    private Task ListAsync(ApiRequest request) => request.WriteListAsync(List(cluster().View, request.Filters()), TaskJson.Write);

    /// <summary>The tasks that match, ordered by id.</summary>
    public static IEnumerable<SwarmTask> List(StoreView view, ApiFilters filters)
    {
        filters.Allow("id", "name", "label", "service", "node", "desired-state", "runtime", "_up-to-date");
        var services = filters.Values("service").Select(key => ObjectLookup.Service(view, key).Id).ToHashSet();
        var nodes = filters.Values("node").Select(key => ObjectLookup.Node(view, key).Id).ToHashSet();
        var isDesired = filters.AnyOf("desired-state", Words.ParseTaskState);
        var (hasId, hasName, hasRuntime) = (filters.Has("id"), filters.Has("name"), filters.Has("runtime"));
        var onlyCurrent = filters.Has("_up-to-date");
        Dictionary<string, Revisions> revisions = [];
        var tasks = ListCandidates.OfTasks(view, filters, services, nodes).Where(task =>
            (services.Count == 0 || services.Contains(task.ServiceId))
            && (nodes.Count == 0 || nodes.Contains(task.NodeId))
            && isDesired(task.DesiredState)
            && (!hasId || filters.IsPrefix("id", task.Id))
            && filters.Labels("label", task.ServiceAnnotations?.Labels ?? [])
            && (!hasName || filters.IsPrefix("name", TaskTemplate.NameOf(task)))
            && (hasRuntime ? filters.Is("runtime", Words.RuntimeOf(task.Spec)) : Words.RuntimeOf(task.Spec) != "attachment")
            && (!onlyCurrent || IsCurrent(task)));
        return tasks.OrderBy(task => task.Id, StringComparer.Ordinal);

        bool IsCurrent(SwarmTask task) => view.Services.Get(task.ServiceId) is { } service
            && !(revisions[service.Id] = revisions.GetValueOrDefault(service.Id) ?? new())
                .IsDirty(service, task, view.Nodes.Get(task.NodeId));
    }
}
