using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>Not Docker's: moving, importing and releasing volumes, and what a drain would leave behind.</summary>
internal sealed class ClusterVolumeRoutes(Func<ClusterAccess> cluster, AskNode askNode)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/swarmnet/nodes/{id}/volumes/{name}/release", ReleaseAsync),
        new("GET", "/swarmnet/nodes/{id}/drain-warnings", WarnAsync),
        new("GET", "/swarmnet/cluster/volumes/{name}", request =>
            AnswerAsync(request, new() { ["NodeID"] = VolumeMoves.Current(cluster().View, request["name"]).NodeId })),
        new("POST", "/swarmnet/cluster/volumes/{name}/move", MoveAsync),
        new("GET", "/swarmnet/cluster/volumes/{name}/move", ShowMoveAsync),
        new("POST", "/swarmnet/cluster/volumes/{name}/import", ImportAsync),
    ];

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
        await VolumeMoves.RequestAsync(access.ControlFor(request), id, request["name"], source, target, request.Aborted);
        await AnswerAsync(request, new() { ["ID"] = id });
    }

    private Task ShowMoveAsync(ApiRequest request)
    {
        var view = cluster().View;
        if (VolumeMoves.All(view).FirstOrDefault(one => one.Move.Id == request.Query("id")).Move is { } move)
        {
            return AnswerAsync(request, new() { ["Bytes"] = move.Bytes, ["Error"] = move.Failure });
        }

        var hasArrived = ObjectLookup.Node(view, request.Query("to"))
            .Volumes.Any(volume => volume.Name == request["name"] && !volume.IsReleased);
        return AnswerAsync(request,
            new() { ["Done"] = hasArrived, ["Error"] = hasArrived ? "" : "its node was removed, or another move replaced it" });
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

    private async Task ReleaseAsync(ApiRequest request)
    {
        await VolumeRelease.ReleaseAsync(cluster().ControlFor(request), request["name"], request["id"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private Task WarnAsync(ApiRequest request)
    {
        var view = cluster().View;
        return request.WriteListAsync(
            VolumeWarnings.OfDrain(view, ObjectLookup.Node(view, request["id"])), static (json, warning) => json.WriteStringValue(warning));
    }
}
