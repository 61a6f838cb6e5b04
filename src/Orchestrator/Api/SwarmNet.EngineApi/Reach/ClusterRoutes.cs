using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.EngineApi.Reach;

/// <summary>One question to many nodes. Each answer is <c>{Items: [{..., Node, NodeID}], Missing: [{Node, Reason}]}</c>, without control characters.</summary>
internal sealed class ClusterRoutes(Func<ClusterAccess> cluster, AskNode askNode, TimeProvider time)
{
    private const int AtOnce = 64;

    private static readonly TimeSpan s_listPatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_prunePatience = TimeSpan.FromMinutes(10);

    private delegate Task Question(List<JsonObject> items, CancellationToken cancellationToken);

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/cluster/containers", request => ListAsync(request, "/containers/json")),
        new("GET", "/swarmnet/cluster/images", request => ListAsync(request, "/images/json")),
        new("GET", "/swarmnet/cluster/volumes", VolumesAsync),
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
        return GatherAsync(request, ReachLevel.Read, s_listPatience, OfEachNode(
            node => async (items, token) => items.AddRange(NodeAnswer.Objects(await askNode(node, "GET", target, null, token)))));
    }

    /// <summary>The store's volumes come first, so that those of a node that is down are listed too, without their sizes.</summary>
    private Task VolumesAsync(ApiRequest request) =>
        GatherAsync(request, ReachLevel.Read, s_listPatience, OfEachNode(node => async (items, token) =>
    {
        var known = VolumeCopy.In(cluster().View.Nodes.Get(node)).ToDictionary(copy => copy.Volume.Name, copy => new JsonObject
        {
            ["Name"] = copy.Volume.Name,
            ["Users"] = new JsonArray([.. copy.Volume.Users.Concat(copy.Volume.LeftBy).Select(slot => JsonValue.Create(slot))]),
            ["Status"] = copy.Status,
            ["Generation"] = copy.Volume.Stamp?.Generation,
            ["CopiedAt"] = copy.Volume.Stamp is { State: VolumeStamp.Types.State.Standby } stamp ? stamp.CopiedAt.ToDateTime() : null,
        });
        items.AddRange(known.Values);
        foreach (var volume in NodeAnswer.Objects(
            NodeAnswer.At(await askNode(node, "GET", "/system/df?type=volume", null, token), "Volumes")))
        {
            var name = NodeAnswer.Text(volume["Name"]);
            if (!known.TryGetValue(name, out var item))
            {
                items.Add(item = new JsonObject { ["Name"] = name, ["Users"] = new JsonArray(), ["Status"] = "" });
            }

            item["Size"] = NodeAnswer.At(volume["UsageData"], "Size")?.DeepClone();
        }
    }));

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

        return GatherAsync(request, prune.IsDryRun ? ReachLevel.Read : ReachLevel.All, s_prunePatience, OfEachNode(node => (items, token) => prune.RunAsync(node, items, token)));
    }

    private Task StatsAsync(ApiRequest request, IEnumerable<SwarmTask> asked)
    {
        var tasks = asked
            .Where(task => ClusterTasks.IsUp(task) && ClusterTasks.ContainerOf(task).Length > 0)
            .OrderBy(task => task.Slot).ThenBy(task => NameOf(task.NodeId), StringComparer.Ordinal);
        return GatherAsync(request, ReachLevel.Read, s_listPatience, [.. tasks.Select(task => (task.NodeId, StatsOf(task)))]);

        Question StatsOf(SwarmTask task) => async (items, token) =>
        {
            var stats = await askNode(task.NodeId, "GET", $"/containers/{ClusterTasks.ContainerOf(task)}/stats?stream=0", null, token) as JsonObject ?? [];
            (stats["name"], stats["TaskID"]) = ("/" + TaskTemplate.NameOf(task), task.Id);
            items.Add(stats);
        };
    }

    private List<(string NodeId, Question Ask)> OfEachNode(Func<string, Question> question) =>
        [.. cluster().View.Nodes.All.Select(node => node.Id).OrderBy(NameOf, StringComparer.Ordinal).Select(node => (node, question(node)))];

    private async Task GatherAsync(ApiRequest request, ReachLevel needs, TimeSpan patience, List<(string NodeId, Question Ask)> questions)
    {
        if (ReachPolicy.Refusal(cluster().View.Cluster?.Spec, needs) is { } refusal)
        {
            throw new ApiException(403, refusal);
        }

        var answers = new (string NodeId, List<JsonObject> Items, ApiException? Failure)[questions.Count];
        await Parallel.ForAsync(0, questions.Count, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = request.Aborted }, async (i, token) =>
        {
            var (nodeId, items) = (questions[i].NodeId, new List<JsonObject>());
            answers[i] = (nodeId, items, await TryAsync(nodeId, ending => questions[i].Ask(items, ending), patience, token));
        });

        // A filter that is wrong is the client's mistake, not every node's.
        if (answers.FirstOrDefault(answer => answer.NodeId == cluster().NodeId).Failure is { Status: 400 } mistake && request.Http.Request.Method == "GET")
        {
            throw mistake;
        }

        var missing = answers.Where(answer => answer.Failure is not null).DistinctBy(answer => (answer.NodeId, answer.Failure!.Message));
        var gathered = new JsonObject
        {
            ["Items"] = new JsonArray([.. answers.SelectMany(answer => answer.Items.Select(item => From(answer.NodeId, item)))]),
            ["Missing"] = new JsonArray([.. missing.Select(answer => From(answer.NodeId, new JsonObject { ["Reason"] = answer.Failure!.Message }))]),
        };
        await request.WriteJsonAsync(200, json => gathered.WriteTo(json));
    }

    private async Task<ApiException?> TryAsync(string nodeId, Func<CancellationToken, Task> ask, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(patience, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            await ask(ending.Token);
            return null;
        }
        catch (ApiException failure)
        {
            return failure;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new ApiException(504, $"node {NameOf(nodeId)} did not answer within {patience.TotalSeconds} s");
        }
    }

    private string NameOf(string nodeId) => NodeAnswer.NameOf(cluster().View, nodeId);

    private JsonNode From(string nodeId, JsonObject item)
    {
        var shown = NodeAnswer.Cleaned(item)!;
        (shown["Node"], shown["NodeID"]) = (NameOf(nodeId), nodeId);
        return shown;
    }
}
