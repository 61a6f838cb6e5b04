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

    private Task ListAsync(ApiRequest request)
    {
        var view = cluster().View;
        var filters = request.Filters().Allow("id", "name", "label", "service", "node", "desired-state", "runtime", "_up-to-date");
        var services = filters.Values("service").Select(key => ObjectLookup.Service(view, key).Id).ToHashSet();
        var nodes = filters.Values("node").Select(key => ObjectLookup.Node(view, key).Id).ToHashSet();
        var isDesired = filters.AnyOf("desired-state", Words.ParseTaskState);
        var onlyCurrent = filters.Has("_up-to-date");
        var hasRuntime = filters.Has("runtime");
        var tasks = view.Tasks.All.Where(task =>
            filters.IsPrefix("id", task.Id)
            && filters.IsPrefix("name", TaskTemplate.NameOf(task))
            && filters.Labels("label", task.ServiceAnnotations?.Labels ?? [])
            && (services.Count == 0 || services.Contains(task.ServiceId))
            && (nodes.Count == 0 || nodes.Contains(task.NodeId))
            && isDesired(task.DesiredState)
            && (hasRuntime ? filters.Is("runtime", Words.RuntimeOf(task.Spec)) : Words.RuntimeOf(task.Spec) != "attachment")
            && (!onlyCurrent || IsCurrent(view, task)));
        return request.WriteListAsync(tasks.OrderBy(task => task.Id, StringComparer.Ordinal), TaskJson.Write);
    }

    private static bool IsCurrent(StoreView view, SwarmTask task) =>
        view.Services.Get(task.ServiceId) is { } service && !DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId));
}
