using System.Buffers;
using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.EngineApi.Access;

/// <summary>
/// Lets operators into the containers of tasks that have nothing of their host, and into no others. What a name stands for it asks this daemon's own
/// API, so the answer is that of the node and engine that will get the request.
/// </summary>
internal sealed class TaskGuard(string socketPath, Func<ClusterAccess> cluster)
{
    /// <summary>Checks a request to <c>/containers/ID/...</c> or <c>/exec/ID/...</c>. The whole id, for which alone the check holds. Throws <see cref="ApiException"/>.</summary>
    public async Task<string> CheckAsync(ApiRequest request, string[] path)
    {
        if (request.Http.Request.Query["ps_args"].Any(arguments => arguments is { Length: > 0 }))
        {
            throw request.Caller.Refusal("give options to ps, which runs on the host");
        }

        if (path is [_, _, "exec"])
        {
            await RewriteExecAsync(request);
        }

        if (path[0] != "exec")
        {
            return await CheckContainerAsync(
                request, ClusterTasks.Find(cluster().View, path[1]) is { } task ? ClusterTasks.ContainerOf(task) : (await InspectAsync(request, "containers", path[1])).String("Id"));
        }

        // An admin may have made it, and events tell its id.
        var found = await InspectAsync(request, "exec", path[1]);
        CheckUnprivileged(request, found.Object("ProcessConfig", "ExecProcessConfig"));
        await CheckContainerAsync(request, found.String("ContainerID"));
        return path[1];
    }

    /// <summary>Task and container must name each other: an image can have any label, and a worker can report any id.</summary>
    private async Task<string> CheckContainerAsync(ApiRequest request, string id)
    {
        var labels = NodeAnswer.IsId(id) ? (await InspectAsync(request, "containers", id)).Object("Config", "Config")?.Map("Labels") : null;
        if (cluster().View.Tasks.All.Where(task => task.Status?.Container?.ContainerId == id).ToList() is not [var task] || labels?.GetValueOrDefault("com.docker.swarm.task.id") != task.Id)
        {
            throw request.Caller.Refusal("reach into a container that is no task of the swarm");
        }

        return HostPowers.Of(cluster().View, task) is { } power ? throw request.Caller.Refusal($"reach into a task that has {power}") : id;
    }

    private async Task<GoObject> InspectAsync(ApiRequest request, string kind, string id)
    {
        using var self = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, ConnectCallback = ConnectAsync });
        using var answer = await self.GetAsync(new Uri($"http://engine/{kind}/{id}/json"), request.Aborted);
        var body = GoObject.Parse(await answer.Content.ReadAsByteArrayAsync(request.Aborted), "InspectResponse");
        return answer.IsSuccessStatusCode ? body : throw new ApiException((int)answer.StatusCode, body.String("message"));
    }

    private static void CheckUnprivileged(ApiRequest request, GoObject? process)
    {
        if (process?.Bool("Privileged") == true)
        {
            throw request.Caller.Refusal("run a privileged process");
        }
    }

    /// <summary>Only what was understood goes on: a Docker engine reads <c>"Privileged":true,"Privileged":null</c> as true.</summary>
    private static async Task RewriteExecAsync(ApiRequest request)
    {
        var asked = await request.ReadObjectAsync("ExecOptions");
        CheckUnprivileged(request, asked);
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            Array.ForEach(["Cmd", "Env"], name => json.StringListIfAny(name, asked.Strings(name)));
            Array.ForEach(["User", "WorkingDir", "DetachKeys"], name => json.StringIfAny(name, asked.String(name)));
            Array.ForEach(["Tty", "AttachStdin", "AttachStdout", "AttachStderr"], name => json.TrueIfSet(name, asked.Bool(name)));
            json.WriteEndObject();
        }

        var http = request.Http.Request;
        http.Headers.Remove("Transfer-Encoding");
        (http.Body, http.ContentLength, http.ContentType) = (new MemoryStream(body.WrittenSpan.ToArray()), body.WrittenCount, "application/json");
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken) =>
        await NodeClient.ConnectAsync(socketPath, cancellationToken);
}
