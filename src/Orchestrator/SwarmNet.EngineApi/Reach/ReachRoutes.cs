using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Reach;

/// <summary>Requests that another node answers: those that name it, and those about a task's container that this manager does not have.</summary>
/// <param name="options">This node's containers and place.</param>
/// <param name="cluster">This node's manager; throws without one.</param>
/// <param name="manager">The same; null without one.</param>
/// <param name="nodes">The way to the nodes.</param>
/// <param name="engine">The other engine on this host; null for none.</param>
/// <param name="table">What may be asked of a node.</param>
internal sealed class ReachRoutes(
    EngineApiOptions options, Func<ClusterAccess> cluster, Func<ClusterAccess?> manager, NodeClient nodes, EngineTunnel? engine,
    ReachTable table)
{
    private readonly ComposeNames _names = new(options, manager, engine);

    /// <summary>The route of a request that goes to a node; null for one that is this node's business. Throws the 403 for what a tunnel may not bring.</summary>
    public async Task<ApiRoute?> FindAsync(HttpContext http)
    {
        var (method, whole) = (http.Request.Method, http.Request.Path.Value ?? "");
        if (ReachTable.IsTunnelled(http))
        {
            ReachTable.Demand(method, whole, table.Declared(method, whole));
            return null;
        }

        var path = ReachTable.Segments(whole);
        Func<ApiRequest, Task>? handler = path switch
        {
            _ when ClusterCalls.FindRelay(path) is (var node, [_, ..] rest) =>
                request => RelayAsync(request, node, '/' + string.Join('/', rest)),
            ["exec", var id, var verb] when id.Split('-') is [var exec, var node] && NodeAnswer.IsId(exec) => request => OfExecAsync(request, node, exec, verb),
            ["containers", var name, ..] when ChangesContainer(method, path) && await _names.MeansReplicaAsync(name, http.RequestAborted) =>
                _ => throw NamedReplica.Find(cluster().View, name).RefuseChange(name),
            ["containers", var name, var verb] when ReachTable.Needs(method, path) is not null
                && await _names.MeansReplicaAsync(name, http.RequestAborted) => request => OfReplicaAsync(request, name, verb),
            ["containers", var name, var verb] when ReachTable.Needs(method, path) is not null
                && await FindTaskAsync(name, http) is { } task => request => OfTaskAsync(request, task, name, verb),
            ["containers", var name, ..] when Runtime.KeptHostnames.Matches(options.Containers, name).Count > 0
                && await FindTaskAsync(name, http) is not null => _ => throw new ApiException(404, $"No such container: {name}"),
            _ => null,
        };
        return handler is null ? null : new ApiRoute(method, "", handler);
    }

    private static bool ChangesContainer(string method, string[] path) =>
        (method, path) is ("DELETE", [_, _]) or ("POST", [_, _, "pause" or "unpause" or "rename" or "update"]);

    /// <summary>
    /// The names and IDs of this node's own containers come first, whatever other nodes claim. Their host names come after every ID,
    /// except for a container that asks about itself.
    /// </summary>
    private async Task<SwarmTask?> FindTaskAsync(string name, HttpContext http)
    {
        if (options.Containers?.List().Any(own => own.Name == name || own.Id.StartsWith(name, StringComparison.Ordinal)) == true
            || Runtime.KeptHostnames.CallerNamed(options.Containers, http, name) is not null || manager() is not { } swarm)
        {
            return null;
        }

        if (Runtime.KeptHostnames.Matches(options.Containers, name).Count > 0 && !ClusterTasks.IsId(swarm.View, name))
        {
            return null;
        }

        var matches = ClusterTasks.Matches(swarm.View, name);
        var isOwn = matches.Count > 0 && engine is not null && await engine.HasAsync($"/containers/{name}/json", http.RequestAborted);
        return isOwn ? null : ClusterTasks.One(matches, name);
    }

    private Task RelayAsync(ApiRequest request, string node, string path) =>
        nodes.RelayAsync(request, ObjectLookup.Node(cluster().View, node).Id, path, table.Declared(request.Http.Request.Method, path));

    private Task OfReplicaAsync(ApiRequest request, string name, string verb)
    {
        var view = cluster().View;
        var task = NamedReplica.Find(view, name).FindTask(view, name);
        if (request.Http.Request.Method == "PUT")
        {
            NamedReplica.CheckWrite(task, name, request.Query("path"));
        }

        return OfTaskAsync(request, task, ClusterTasks.ContainerOf(task), verb);
    }

    private async Task OfTaskAsync(ApiRequest request, SwarmTask task, string name, string verb)
    {
        // Without a version: the node's engine may be older than this one, and these routes are the same in all.
        var path = $"/containers/{ClusterTasks.ContainerOf(task)}/{verb}";
        if (verb == "json" && task.Id.StartsWith(name, StringComparison.Ordinal))
        {
            await request.WriteJsonAsync(200, json => AsContainer(task).WriteTo(json));
        }
        else if (verb == "exec")
        {
            await request.PeekObjectAsync("ExecOptions");
            var made = await nodes.AskAsync(task.NodeId, "POST", path, JsonNode.Parse((await request.ReadJsonAsync()).Span), request.Aborted);

            // The id carries its node, added here: no manager has to remember it, and no node can name another's process.
            var id = NodeAnswer.Text(NodeAnswer.At(made, "Id")) is var exec && NodeAnswer.IsId(exec) ? $"{exec}-{task.NodeId}"
                : throw new ApiException(502, $"node {nodes.NameOf(task.NodeId)} gave no usable answer: it has no id");
            await request.WriteJsonAsync(201, json => new JsonObject { ["Id"] = id }.WriteTo(json));
        }
        else if (verb == "json")
        {
            // Clients go on with the id that they read here.
            await InspectAsync(request, task.NodeId, path + request.Http.Request.QueryString, "Id", ClusterTasks.ContainerOf(task));
        }
        else
        {
            await nodes.RelayAsync(request, task.NodeId, path);
        }
    }

    private Task OfExecAsync(ApiRequest request, string nodeId, string exec, string verb) => verb == "json"
        ? InspectAsync(request, nodeId, $"/exec/{exec}/json", "ID", $"{exec}-{nodeId}")
        : nodes.RelayAsync(request, nodeId, $"/exec/{exec}/{verb}");

    private async Task InspectAsync(ApiRequest request, string nodeId, string target, string idField, string id)
    {
        var shown = await nodes.AskAsync(nodeId, request.Http.Request.Method, target, null, request.Aborted) as JsonObject ?? [];

        // Go reads names in any case.
        shown.Select(field => field.Key).Where(key => key.Equals(idField, StringComparison.OrdinalIgnoreCase)).ToList().ForEach(key => shown.Remove(key));
        shown.Insert(0, idField, id);
        await request.WriteJsonAsync(200, json => shown.WriteTo(json));
    }

    /// <summary>
    /// <c>docker inspect TASK</c> and <c>docker exec TASK</c> begin with the very same request. The first must get the task; so this is the task, from the store, with the
    /// few fields of a container that exec, logs and attach look at.
    /// </summary>
    private static JsonNode AsContainer(SwarmTask task)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            TaskJson.Write(json, task);
        }

        // That client's templates then run on the bare JSON, where a field that is left out is an error.
        var shown = JsonNode.Parse(buffer.WrittenSpan)!;
        shown["Slot"] ??= 0;
        shown["NetworksAttachments"] ??= new JsonArray();
        shown["Status"]!["Err"] ??= "";
        shown["State"] = new JsonObject { ["Running"] = task.Status.State is TaskState.Starting or TaskState.Running };
        shown["Config"] = new JsonObject { ["Tty"] = task.Spec.Container.Tty, ["OpenStdin"] = task.Spec.Container.OpenStdin };
        return shown;
    }
}
