using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Creates, starts and changes standalone containers.</summary>
internal sealed class RunRoutes(IContainerEngine? engine, VolumeStore? volumes, ILocalNetworks? networks, Func<string, ImageRecord> image)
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
        config = OthersVolumes.Add(config, body, name => Referenced(name, ""));
        config = BridgeLinks.Bind(config, name => Referenced(name, $"could not get container for {name}: "));

        // Docker reads the security labels of these containers now, unless the new one gets none.
        if (config.Host is { Privileged: false, PidMode: not "host", IpcMode: not "host" })
        {
            foreach (var mode in new[] { config.Host.PidMode, config.Host.IpcMode })
            {
                _ = mode.Split(':', 2) is ["container", var key] ? Referenced(key, "") : null;
            }
        }

        if (request.Version < new ApiVersion(1, 44) && config.Host.Networks.Count > 1)
        {
            var names = string.Join(", ", config.Host.Networks.Keys);
            throw new ApiException(400, $"Container cannot be created with multiple network endpoints: {names}");
        }

        var ipc = config.Host.IpcMode.Length == 0 && request.Version < new ApiVersion(1, 40) ? "shareable" : config.Host.IpcMode;
        config = config with
        {
            Host = config.Host with { NetworkMode = ById(config.Host.NetworkMode), PidMode = ById(config.Host.PidMode), IpcMode = ById(ipc) },
        };

        if (!request.Has(41) && config.Host.CgroupnsMode.Length == 0 && HostOptions.DefaultCgroupnsMode == "host")
        {
            // These clients cannot choose a mode, so the daemon's default does not apply to them.
            config = config with { Host = config.Host with { CgroupnsMode = "host" } };
        }

        if (!request.Has(48))
        {
            var networks = config.Host.Networks.ToDictionary(pair => pair.Key, pair => pair.Value with { GatewayPriority = 0 });
            config = config with { Host = config.Host with { Networks = networks } };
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
        if (config.Resources.MemorySwappiness is not null && MachineFacts.CgroupVersion == "2")
        {
            config.Resources.MemorySwappiness = null;
            warnings = [.. warnings, "Memory swappiness discarded: it needs cgroup v1, and this host has cgroup v2."];
        }

        warnings = [.. warnings, .. BridgeLinks.Warnings(config, name => Referenced(name, ""))];
        warnings = [.. warnings, .. body.Map("Labels").Keys.Where(name => LabelRegistry.FindMeant(name) is { IsProtection: true }).Take(16)
            .Select(name =>
                $"The label {QuotedText.Quote(name)} does not protect a standalone container: use a service, or isolate its network.")];
        var container = await (engine ?? throw new ApiException(501, "this engine runs no containers")).CreateAsync(config, request.Aborted);
        await (volumes?.Unreported.WaitAsync(container.MountPoints.Select(mount => mount.Volume), request.Aborted) ?? Task.CompletedTask);
        warnings = [.. warnings, .. networks?.WarningsOf(container) ?? []];
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("Id", container.Id);
            json.StringList("Warnings", [.. warnings, .. request.Has(52) ? EmptyBindings(body) : []]);
            json.WriteEndObject();
        });
    }

    private static string[] EmptyBindings(GoObject body) =>
        body.Object("HostConfig", "HostConfig")?.Object("PortBindings", "PortMap") is { } bindings
        && string.Join(", ", bindings.Entries().Where(one => !one.Entry.HasItems(one.Name)).Select(one => one.Name))
            is { Length: > 0 } ports
            ? [$"These ports have an empty list of bindings, which a later version of the API will drop: {ports}. Give each a binding."]
            : [];

    private ContainerRecord Referenced(string name, string context)
    {
        try
        {
            return ContainerRoutes.Find(engine, name);
        }
        catch (ApiException e)
        {
            // With 404 a client would try to pull the image.
            throw new ApiException(400, context + e.Message);
        }
    }

    /// <summary>
    /// A mode <c>container:NAME</c> survives a rename of that container. One that is not there yet is looked for at the start.
    /// </summary>
    private string ById(string mode) =>
        mode.Split(':', 2) is ["container", var key] && engine?.List() is { } all
            && (all.FirstOrDefault(c => c.Name == key)
                ?? all.FirstOrDefault(c => c.Id.StartsWith(key, StringComparison.Ordinal))
                ?? (KeptHostnames.Matches(engine, key) is [var task] ? task : null)) is { } other
            ? "container:" + other.Id : mode;

    private async Task StartAsync(ApiRequest request)
    {
        var container = ContainerRoutes.FindOwn(engine, request["id"], "start");
        var isStarted = await engine!.TryStartAsync(container.Id, CancellationToken.None).WaitAsync(request.Aborted);
        await request.WriteEmptyAsync(isStarted ? 204 : 304);
    }

    private async Task RestartAsync(ApiRequest request)
    {
        var container = ContainerRoutes.Find(engine, request);

        // It goes on when the client disconnects.
        await engine!.RestartAsync(container.Id, ContainerRoutes.Signal(request), ContainerRoutes.Grace(request), CancellationToken.None)
            .WaitAsync(request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task PauseAsync(ApiRequest request, bool isPaused)
    {
        await engine!.PauseAsync(ContainerRoutes.Find(engine, request).Id, isPaused, request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task RenameAsync(ApiRequest request)
    {
        var container = ContainerRoutes.FindOwn(engine, request["id"], "rename");
        var name = request.Query("name").TrimStart('/');
        if (name.Length == 0)
        {
            throw new ApiException(400, "Neither old nor new names may be empty");
        }

        ContainerConfigJson.CheckName(name);
        await engine!.RenameAsync(container.Id, name);
        await request.WriteEmptyAsync(204);
    }

    private async Task UpdateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("UpdateConfig");
        var container = ContainerRoutes.FindOwn(engine, request["id"], "update");
        var policy = body.Object("RestartPolicy", "RestartPolicy")?.String("Name") is { Length: > 0 }
            ? HostConfigJson.ReadRestartPolicy(body) : null;
        if (policy is { Name: not "no" } && container.Config.Host.AutoRemove)
        {
            throw new ApiException(409, "Restart policy cannot be updated because AutoRemove is enabled for the container");
        }

        // Clients before 1.40 always send a limit of processes, which means nothing.
        var pids = request.Version >= new ApiVersion(1, 40) && body.OptionalInt64("PidsLimit") is { } most ? Math.Max(0, most)
            : (long?)null;
        await engine!.UpdateAsync(
            container.Id,
            ContainerLimitsJson.Read(body, container.Config).Resources,
            host => ContainerLimitsJson.Read(body, container.Config with { Host = host }).Host with
            {
                RestartPolicy = policy ?? host.RestartPolicy,
                PidsLimit = pids ?? host.PidsLimit,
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
