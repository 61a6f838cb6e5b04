using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Containers that people run: made, started, changed.</summary>
internal sealed class RunRoutes(IContainerEngine? engine, Func<string, ImageRecord> image)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/containers/create", CreateAsync),
        new("POST", "/containers/{id}/start", StartAsync),
        new("POST", "/containers/{id}/restart", RestartAsync),
        new("POST", "/containers/{id}/pause", request => PauseAsync(request, true)),
        new("POST", "/containers/{id}/unpause", request => PauseAsync(request, false)),
        new("POST", "/containers/{id}/rename", RenameAsync),
        new("POST", "/containers/{id}/update", UpdateAsync),
    ];

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("ContainerConfigWrapper");
        var config = ContainerConfigJson.Read(request.Query("name").TrimStart('/'), body, image);
        OthersVolumes.Add(config.Spec, config.Host.VolumesFrom, name => ContainerRoutes.Find(engine, name));
        foreach (var link in config.Host is { NetworkMode: "default" or "bridge" } ? config.Host.RequestOf("bridge").Links : [])
        {
            _ = ContainerRoutes.Find(engine, link.Container);
        }

        var made = image(config.Spec.Image).Config;
        var platform = request.Query("platform");
        if (platform.Length > 0 && Platform.Parse(platform).Mismatch(config.Spec.Image, made) is { } mismatch)
        {
            throw new ApiException(404, mismatch);
        }

        string[] warnings = platform.Length > 0 || Platform.Host.Takes(Platform.Of(made)) ? [] :
        [
            $"The requested image's platform ({Platform.Of(made)}) does not match the detected host platform ({Platform.Host}) "
                + "and no specific platform was requested",
        ];
        var container = await (engine ?? throw new ApiException(501, "this engine runs no containers")).CreateAsync(config, request.Aborted);
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("Id", container.Id);
            json.StringList("Warnings", warnings);
            json.WriteEndObject();
        });
    }

    private async Task StartAsync(ApiRequest request)
    {
        var container = ContainerRoutes.FindOwn(engine, request["id"], "start");
        if (container.State == ContainerState.Paused)
        {
            throw new ApiException(409, "cannot start a paused container, try unpause instead");
        }

        if (!container.IsRunning)
        {
            await engine!.StartAsync(container.Id, request.Aborted);
        }

        await request.WriteEmptyAsync(container.IsRunning ? 304 : 204);
    }

    private async Task RestartAsync(ApiRequest request)
    {
        var container = ContainerRoutes.FindOwn(engine, request["id"], "restart");
        await engine!.StopAsync(container.Id, ContainerRoutes.Grace(request), request.Aborted);
        await engine.StartAsync(container.Id, request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task PauseAsync(ApiRequest request, bool isPaused)
    {
        await engine!.PauseAsync(ContainerRoutes.Find(engine, request["id"]).Id, isPaused, request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private Task RenameAsync(ApiRequest request)
    {
        var container = ContainerRoutes.FindOwn(engine, request["id"], "rename");
        var name = request.Query("name").TrimStart('/');
        if (name.Length == 0)
        {
            throw new ApiException(400, "Neither old nor new names may be empty");
        }

        ContainerConfigJson.CheckName(name);
        engine!.Rename(container.Id, name);
        return request.WriteEmptyAsync(204);
    }

    private async Task UpdateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("UpdateConfig");
        var container = ContainerRoutes.FindOwn(engine, request["id"], "update");
        var (asked, policy) = (HostConfigJson.ReadResources(body), HostConfigJson.ReadRestartPolicy(body));
        if (policy is { Name: not "no" } && container.Config.Host.AutoRemove)
        {
            throw new ApiException(409, "Restart policy cannot be updated because AutoRemove is enabled for the container");
        }

        // What is 0 stays as it is.
        var resources = container.Config.Resources.Clone();
        resources.MergeFrom(asked);
        await engine!.UpdateAsync(
            container.Id,
            resources,
            host => host with
            {
                RestartPolicy = policy ?? host.RestartPolicy,
                CpuShares = body.Int64("CpuShares") is not 0 and var shares ? shares : host.CpuShares,
                CpusetCpus = body.String("CpusetCpus") is { Length: > 0 } cpus ? cpus : host.CpusetCpus,
                CpusetMems = body.String("CpusetMems") is { Length: > 0 } nodes ? nodes : host.CpusetMems,
            },
            request.Aborted);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringList("Warnings", []);
            json.WriteEndObject();
        });
    }
}
