using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Volumes.Standbys;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Not Docker's: moving, importing, failing over, releasing and removing volumes, and what a drain would leave behind.</summary>
internal sealed class ClusterVolumeRoutes(Func<ClusterAccess> cluster, AskNode askNode)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/swarmnet/nodes/{id}/volumes/{name}/release", ReleaseAsync),
        new("POST", "/swarmnet/nodes/{id}/paths/release", ReleasePathAsync),
        new("DELETE", "/swarmnet/nodes/{id}/volumes/{name}", RemoveAsync),
        new("GET", "/swarmnet/nodes/{id}/drain-warnings", WarnAsync, Everybody | Quiet),
        new("GET", "/swarmnet/nodes/{id}/drain-moves", ShowDrainAsync, Everybody | Quiet),
        new("GET", "/swarmnet/cluster/volumes/{name}", request =>
            AnswerAsync(request, new() { ["NodeID"] = VolumeMoves.Current(cluster().View, request["name"]).NodeId }), Everybody | Quiet),
        new("POST", "/swarmnet/cluster/volumes/{name}/move", MoveAsync),
        new("GET", "/swarmnet/cluster/volumes/{name}/move", ShowMoveAsync, Everybody | Quiet),
        new("POST", "/swarmnet/cluster/volumes/{name}/import", ImportAsync),
        new("POST", "/swarmnet/cluster/volumes/{name}/failover", FailOverAsync),
        new("POST", "/swarmnet/cluster/volumes/{name}/failback", FailBackAsync),
        new("GET", "/swarmnet/cluster/volumes/{name}/failback", ShowFailbackAsync, Everybody | Quiet),
        new("POST", "/swarmnet/cluster/volumes/{name}/dismiss-loss", DismissLossAsync),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new ClusterVolumeRoutes(api.Cluster, api.AskNode).All);

    private static Task AnswerAsync(ApiRequest request, JsonObject answer) => request.WriteJsonAsync(200, json => answer.WriteTo(json));

    private static Node NodeOf(ApiRequest request, StoreView view) =>
        ObjectLookup.Node(view, request.Query("node") is { Length: > 0 } node ? node : VolumeMoves.Current(view, request["name"]).NodeId);

    private async Task MoveAsync(ApiRequest request)
    {
        var (access, id) = (cluster(), Identifiers.New());
        if (ReachPolicy.Refusal(access.View.Cluster?.Spec, ReachLevel.All) is { } refusal)
        {
            throw new ApiException(403, refusal);
        }

        var (source, target) = (NodeOf(request, access.View).Id, ObjectLookup.Node(access.View, request.Query("to")).Id);
        await RefuseStandaloneUsersAsync(request, access.View, source, target);
        await VolumeMoves.RequestAsync(access.ControlFor(request), id, request["name"], source, target, request.Aborted);
        await AnswerAsync(request, new() { ["ID"] = id });
    }

    /// <summary>A move stops only tasks, and only the nodes know their other containers.</summary>
    private async Task RefuseStandaloneUsersAsync(ApiRequest request, StoreView view, string sourceId, string targetId)
    {
        if (sourceId == targetId || VolumeCopy.On(view.Nodes.Get(sourceId)!, request["name"]) is not { } copy)
        {
            return;
        }

        var group = VolumeGroup.Of(view, [copy]);
        foreach (var node in group.Copies.Select(one => one.NodeId).Append(targetId).Distinct().Select(view.Nodes.Get).OfType<Node>()
            .Where(VolumeMoves.CanCopy))
        {
            var names = group.Copies.Where(one => one.NodeId != targetId && (node.Id == targetId || one.NodeId == node.Id))
                .Select(one => one.Name).ToList();
            await RefuseStandaloneUsersAsync(request, node.Id, names, "is not moved");
        }
    }

    private async Task RefuseStandaloneUsersAsync(ApiRequest request, string nodeId, List<string> names, string outcome)
    {
        foreach (var container in NodeAnswer.Objects(await askNode(nodeId, "GET", "/containers/json", null, request.Aborted)))
        {
            if (NodeAnswer.At(container["Labels"], "com.docker.swarm.task.id") is null
                && NodeAnswer.Objects(container["Mounts"]).Any(mount => names.Contains(NodeAnswer.Text(mount["Name"]))))
            {
                var user = NodeAnswer.Sentence(NodeAnswer.Texts(container["Names"]).FirstOrDefault("").TrimStart('/'));
                var node = NodeAnswer.NameOf(cluster().View, nodeId);
                throw new ApiException(
                    409, $"volume {request["name"]} {outcome}: the container {user} on {node} uses it, so stop that first");
            }
        }
    }

    private Task ShowMoveAsync(ApiRequest request)
    {
        var (view, id) = (cluster().View, request.Query("id"));
        var moves = VolumeMoves.All(view).Select(one => one.Move);
        if (moves.FirstOrDefault(one => one.Id == id || one.Id.StartsWith(id + ".", StringComparison.Ordinal)) is { } move)
        {
            return AnswerAsync(request, new() { ["Bytes"] = move.Bytes, ["Error"] = move.Failure });
        }

        // An old copy that is made current on its own node has only an order.
        var (node, name) = (ObjectLookup.Node(view, request.Query("to")), request["name"]);
        var hasArrived = VolumeCopy.On(node, name) is { IsUsable: true, Volume.IsReleased: false };
        var order = node.VolumeOrders.FirstOrDefault(one => one.Volume == name || one.Stamp?.Name == name);
        var error = hasArrived ? "" : node.Status?.State == NodeState.Down ? $"{NodeAnswer.NameOf(view, node.Id)} is down"
            : order?.Failure ?? "its node was removed, or another move replaced it";
        return AnswerAsync(request, new() { ["Done"] = hasArrived, ["Error"] = error });
    }

    /// <summary>
    /// Installs the copy that a node has staged under <c>id</c>, and makes it the current one. Without an ID it only checks.
    /// </summary>
    private async Task ImportAsync(ApiRequest request)
    {
        var (access, name) = (cluster(), request["name"]);
        var node = NodeOf(request, access.View);
        VolumeImport.Check(access.View, name, node);
        JsonNode? answer = null;
        if (request.Query("id") is { Length: > 0 } id)
        {
            answer = await askNode(node.Id, "POST", $"/swarmnet/volumes/{name}/install?id={Uri.EscapeDataString(id)}", null,
                request.Aborted);
            await VolumeImport.RecordAsync(access.ControlFor(request), name, node.Id);
        }

        await AnswerAsync(request, new() { ["Replaced"] = NodeAnswer.Text(NodeAnswer.At(answer, "Replaced")) });
    }

    private async Task FailOverAsync(ApiRequest request)
    {
        if (RepeatedFailover.Find(cluster().View, request["name"]) is var (lost, current))
        {
            await AnswerFailoverAsync(request, [lost], current, "nothing more, because it has failed over with its project");
            return;
        }

        var (failover, loss) = await Failover.RequestAsync(cluster().ControlFor(request), request["name"], request.Aborted);
        await AnswerFailoverAsync(request, failover.Lost, failover.Set.Copies[0], loss);
    }

    private static Task AnswerFailoverAsync(ApiRequest request, List<VolumeCopy> lost, VolumeCopy successor, string loss) =>
        AnswerAsync(request, new()
        {
            ["NodeID"] = successor.NodeId,
            ["Node"] = successor.NodeName,
            ["LostNode"] = lost[0].NodeName,
            ["Volumes"] = new JsonArray([.. lost.Select(copy => JsonValue.Create(copy.Name))]),
            ["Loses"] = loss,
        });

    private async Task FailBackAsync(ApiRequest request)
    {
        var (access, name, id) = (cluster(), request["name"], Stamps.NewId());
        var planned = Failback.Of(access.View, name);
        foreach (var copies in planned.Current.Concat(planned.Kept).GroupBy(copy => copy.NodeId, copy => copy.Name))
        {
            await RefuseStandaloneUsersAsync(request, copies.Key, [.. copies], "does not go back");
        }

        var begun = await StoreCommand.RunAsync(
            access.ControlFor(request), transaction => Failback.Request(transaction, name, id), request.Aborted);
        await AnswerAsync(request, new()
        {
            ["ID"] = id,
            ["Node"] = begun.Kept[0].NodeName,
            ["KeptNode"] = begun.Current[0].NodeName,
            ["Volumes"] = new JsonArray([.. begun.Current.Select(copy => JsonValue.Create(copy.Name))]),
        });
    }

    private Task ShowFailbackAsync(ApiRequest request)
    {
        var (isDone, failure) = Failback.Progress(cluster().View, request["name"], request.Query("id"));
        return AnswerAsync(request, new() { ["Done"] = isDone, ["Error"] = failure });
    }

    private async Task DismissLossAsync(ApiRequest request)
    {
        var names = await StoreCommand.RunAsync(
            cluster().ControlFor(request), transaction => VolumeLosses.Dismiss(transaction, request["name"]), request.Aborted);
        await AnswerAsync(request, new() { ["Volumes"] = new JsonArray([.. names.Select(name => JsonValue.Create(name))]) });
    }

    private async Task ReleaseAsync(ApiRequest request)
    {
        await VolumeRelease.ReleaseAsync(cluster().ControlFor(request), request["name"], request["id"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task ReleasePathAsync(ApiRequest request)
    {
        var path = request.Query("path") is ['/', ..] given ? given : throw new ApiException(400, "the parameter path must be absolute");
        await VolumeRelease.ReleaseAsync(cluster().ControlFor(request), path, request["id"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var (view, name) = (cluster().View, request["name"]);
        var node = ObjectLookup.Node(view, request["id"]);
        if (request.QueryBool("force") && node.Description?.MovesVolumes == true && VolumeCopy.On(node, name) is null)
        {
            // As in Docker, force accepts a volume that does not exist. It is asked for, in case the node has not reported it yet.
            try
            {
                await askNode(node.Id, "GET", $"/volumes/{Uri.EscapeDataString(name)}", null, request.Aborted);
            }
            catch (ApiException missing) when (missing.Status == 404)
            {
                await request.WriteEmptyAsync(204);
                return;
            }
        }

        VolumeRelease.CheckRemoval(view, node, name);
        var target = $"/volumes/{Uri.EscapeDataString(name)}?released=1&force={(request.QueryBool("force") ? 1 : 0)}";
        await askNode(node.Id, "DELETE", target, null, request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private Task ShowDrainAsync(ApiRequest request)
    {
        var view = cluster().View;
        var node = ObjectLookup.Node(view, request["id"]);
        var (isMoving, failures) = VolumeReasons.OfDrain(view, node);
        var refused = view.TasksOfNode(node.Id).Where(task => StrandedTasks.Explain(view, task) is not null);
        return AnswerAsync(request, new()
        {
            ["Moving"] = isMoving,
            ["Failures"] = new JsonArray([.. failures.Select(text => JsonValue.Create(text))]),
            ["RefusedTasks"] = new JsonArray([.. refused.Select(task => JsonValue.Create(task.Id))]),
        });
    }

    private Task WarnAsync(ApiRequest request)
    {
        var view = cluster().View;
        return request.WriteListAsync(
            VolumeWarnings.OfDrain(view, ObjectLookup.Node(view, request["id"])), static (json, warning) => json.WriteStringValue(warning));
    }
}
