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

    private readonly NodeQuestions<JsonObject> _nodes = new(cluster, time, static (item, node, id) =>
    {
        var shown = NodeAnswer.Cleaned(item)!.AsObject();
        (shown["Node"], shown["NodeID"]) = (node, id);
        return shown;
    });

    private readonly NodeQuestions<PrunedObject> _prunes = new(cluster, time, static (item, node, id) =>
        item with { Name = Printable.Of(item.Name), Error = Printable.Of(item.Error), Node = node, NodeID = id });

    public IEnumerable<ApiRoute> All =>
    [
        ClusterCalls.Containers.Map((request, _) => ListAsync(request, "/containers/json")),
        ClusterCalls.Images.Map((request, _) => ListAsync(request, "/images/json")),
        ClusterCalls.Prune.Map(PruneAsync),
        ClusterCalls.ServiceStats.Map((request, service) =>
            StatsAsync(request, cluster().View.TasksOfService(ObjectLookup.Service(cluster().View, service).Id))),
        ClusterCalls.TaskStats.Map((request, query) => StatsAsync(request, query.Tasks.Split(',') is { Length: <= AtOnce } ids
            ? ids.Distinct().Select(cluster().View.Tasks.Get).OfType<SwarmTask>()
            : throw new ApiException(400, $"name at most {AtOnce} tasks"))),
    ];

    private Task<Gathered<JsonObject>> ListAsync(ApiRequest request, string path)
    {
        var target = path + request.Http.Request.QueryString;
        return _nodes.GatherAsync(request, ReachLevel.Read, ListTimeout, _nodes.OfEachNode(
            node => async (items, token) => items.AddRange(NodeAnswer.Objects(await askNode(node, "GET", target, null, token)))));
    }

    private Task<Gathered<PrunedObject>> PruneAsync(ApiRequest request, PruneQuery query)
    {
        var prune = new NodePrune(askNode, () => cluster().View)
        {
            IsDryRun = query.DryRun,
            TakesTagged = query.All,
            TakesVolumes = query.Volumes,
        };
        if (prune.TakesVolumes)
        {
            request.Caller.NeedAdmin("remove volumes");
        }

        return _prunes.GatherAsync(
            request, prune.IsDryRun ? ReachLevel.Read : ReachLevel.All, s_prunePatience,
            _prunes.OfEachNode(node => (items, token) => prune.RunAsync(node, items, token)));
    }

    private Task<Gathered<JsonObject>> StatsAsync(ApiRequest request, IEnumerable<SwarmTask> asked)
    {
        var tasks = asked
            .Where(task => ClusterTasks.IsUp(task) && ClusterTasks.ContainerOf(task).Length > 0)
            .OrderBy(task => task.Slot).ThenBy(task => _nodes.NameOf(task.NodeId), StringComparer.Ordinal);
        return _nodes.GatherAsync(request, ReachLevel.Read, ListTimeout, [.. tasks.Select(task => (task.NodeId, StatsOf(task)))]);

        NodeQuestions<JsonObject>.Question StatsOf(SwarmTask task) => async (items, token) =>
        {
            var stats = await askNode(task.NodeId, "GET", $"/containers/{ClusterTasks.ContainerOf(task)}/stats?stream=0", null, token) as JsonObject ?? [];
            (stats["name"], stats["TaskID"]) = ("/" + TaskTemplate.NameOf(task), task.Id);
            items.Add(stats);
        };
    }
}
