using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;
using static SwarmNet.EngineApi.Reach.NodeQuestions;

namespace SwarmNet.EngineApi.Reach;

/// <summary>Not Docker's: the containers, images and statistics of all nodes, and pruning them.</summary>
internal sealed class ClusterRoutes(Func<ClusterAccess> cluster, AskNode askNode, TimeProvider time)
{
    private static readonly TimeSpan s_prunePatience = TimeSpan.FromMinutes(10);

    private readonly NodeQuestions _nodes = new(cluster, time);

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/cluster/containers", request => ListAsync(request, "/containers/json")),
        new("GET", "/swarmnet/cluster/images", request => ListAsync(request, "/images/json")),
        new("POST", "/swarmnet/cluster/prune", PruneAsync),
        new("GET", "/swarmnet/services/{id}/stats", request =>
            StatsAsync(request, cluster().View.TasksOfService(ObjectLookup.Service(cluster().View, request["id"]).Id))),
        new("GET", "/swarmnet/cluster/stats", request => StatsAsync(request, request.Query("tasks").Split(',') is { Length: <= AtOnce } ids
            ? ids.Distinct().Select(cluster().View.Tasks.Get).OfType<SwarmTask>()
            : throw new ApiException(400, $"name at most {AtOnce} tasks"))),
    ];

    private Task ListAsync(ApiRequest request, string path)
    {
        var target = path + request.Http.Request.QueryString;
        return _nodes.GatherAsync(request, ReachLevel.Read, ListTimeout, _nodes.OfEachNode(
            node => async (items, token) => items.AddRange(NodeAnswer.Objects(await askNode(node, "GET", target, null, token)))));
    }

    private Task PruneAsync(ApiRequest request)
    {
        var prune = new NodePrune(askNode, () => cluster().View)
        {
            IsDryRun = request.QueryBool("dry-run"),
            TakesTagged = request.QueryBool("all"),
            TakesVolumes = request.QueryBool("volumes"),
        };
        if (prune.TakesVolumes)
        {
            request.Caller.NeedAdmin("remove volumes");
        }

        return _nodes.GatherAsync(
            request, prune.IsDryRun ? ReachLevel.Read : ReachLevel.All, s_prunePatience,
            _nodes.OfEachNode(node => (items, token) => prune.RunAsync(node, items, token)));
    }

    private Task StatsAsync(ApiRequest request, IEnumerable<SwarmTask> asked)
    {
        var tasks = asked
            .Where(task => ClusterTasks.IsUp(task) && ClusterTasks.ContainerOf(task).Length > 0)
            .OrderBy(task => task.Slot).ThenBy(task => _nodes.NameOf(task.NodeId), StringComparer.Ordinal);
        return _nodes.GatherAsync(request, ReachLevel.Read, ListTimeout, [.. tasks.Select(task => (task.NodeId, StatsOf(task)))]);

        Question StatsOf(SwarmTask task) => async (items, token) =>
        {
            var stats = await askNode(task.NodeId, "GET", $"/containers/{ClusterTasks.ContainerOf(task)}/stats?stream=0", null, token) as JsonObject ?? [];
            (stats["name"], stats["TaskID"]) = ("/" + TaskTemplate.NameOf(task), task.Id);
            items.Add(stats);
        };
    }
}
