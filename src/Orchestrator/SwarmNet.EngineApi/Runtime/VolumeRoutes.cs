using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/volumes</c>: the volumes of this node and of its plugins.</summary>
internal sealed class VolumeRoutes(
    VolumeStore? store, PluginVolumes? plugins, IContainerEngine? containers, LocalEvents events, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/volumes", ListAsync),
        new("GET", "/volumes/{name}", InspectAsync),
        new("POST", "/volumes/create", CreateAsync),
        new("POST", "/volumes/prune", PruneAsync),
        new("DELETE", "/volumes/{name}", RemoveAsync),

        // A plugin's volume may have slashes in its name.
        new("GET", "/volumes/{name*}", InspectAsync),
        new("DELETE", "/volumes/{name*}", RemoveAsync),
    ];

    private VolumeStore Store => store ?? throw new ApiException(501, "this engine keeps no volumes");

    // The server decodes all of a path but its escaped slashes.
    private static string NameOf(ApiRequest request) => request["name"].Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    private async Task ListAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("name", "label", "driver", "dangling");
        var dangling = filters.Flag("dangling");
        var (others, warnings) = plugins is null ? ([], []) : await plugins.ListAsync(request.Aborted);
        var volumes = (store?.List() ?? []).Select(volume => (Volume: volume, Told: (PluginVolume?)null))
            .Concat(others.Select(volume => (Volume: RecordOf(volume), Told: (PluginVolume?)(volume with { Status = null }))))
            .Where(one => filters.IsMatch("name", one.Volume.Name)
                && filters.Match("driver", name => (one.Told?.Driver ?? "local") is var own && (own == name || own == name + ":latest"))
                && (dangling is null || dangling == (User(one.Volume.Name) is null))
                && filters.HasLabels("label", one.Volume.Labels));
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.List("Volumes", volumes, (json, one) => Write(json, one.Volume, told: one.Told));
            if (warnings.Count == 0)
            {
                json.WriteNull("Warnings");
            }
            else
            {
                json.StringList("Warnings", warnings);
            }

            json.WriteEndObject();
        });
    }

    private async Task InspectAsync(ApiRequest request)
    {
        var name = NameOf(request);
        await (store?.Find(name) is { } volume ? request.WriteJsonAsync(200, json => Write(json, volume))
            : await InspectInPluginsAsync(request) is { } other ? DescribeAsync(request, 200, other)
            : throw new ApiException(404, $"get {name}: no such volume"));
    }

    private async Task<PluginVolume?> InspectInPluginsAsync(ApiRequest request) =>
        plugins is null ? null : await plugins.InspectAsync(NameOf(request), request.Aborted);

    private static Task DescribeAsync(ApiRequest request, int status, PluginVolume volume) =>
        request.WriteJsonAsync(status, json => Write(json, RecordOf(volume), told: volume));

    private static VolumeRecord RecordOf(PluginVolume volume) =>
        new(volume.Name, volume.Mountpoint, volume.Created, volume.Labels, volume.ContainerId) { Options = volume.Options };

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("CreateOptions");
        if (body.Object("ClusterVolumeSpec", "ClusterVolumeSpec") is not null)
        {
            throw new ApiException(501, Protocol.PluginRefusals.ClusterVolumes);
        }

        var known = plugins?.Find(body.String("Name"))?.Driver;
        var driver = body.String("Driver") is { Length: > 0 } named ? named : known ?? "local";
        if (driver != "local")
        {
            var created = plugins is null
                ? throw new ApiException(404, $"error looking up volume plugin {driver}: plugin \"{driver}\" not found")
                : await plugins.CreateAsync(body.String("Name"), driver, body.Map("Labels"), body.Map("DriverOpts"), "", request.Aborted);
            await DescribeAsync(request, 201, created);
            return;
        }

        await (known is null ? Task.CompletedTask : plugins!.FreeNameAsync(body.String("Name"), request.Aborted));
        var volume = Store.Create(body.String("Name"), body.Map("Labels"), body.Map("DriverOpts"));
        await Store.Unreported.WaitAsync([volume.Name], request.Aborted);
        await request.WriteJsonAsync(201, json => Write(json, volume));
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        ContainerRecord? user = null;
        var volume = Store.Find(NameOf(request));
        if (volume is null && (plugins?.Find(NameOf(request)) ?? await InspectInPluginsAsync(request)) is { } other)
        {
            var isRemoved = await plugins!.TryRemoveAsync(
                other, request.QueryFlag("force"), () => (user = User(other.Name)) is not null, request.Aborted);
            await request.WriteEmptyAsync(
                isRemoved ? 204 : throw new ApiException(409, $"remove {other.Name}: volume is in use - [{user!.Id}]"));
            return;
        }

        if (volume is null)
        {
            await request.WriteEmptyAsync(
                request.QueryFlag("force") ? 204 : throw new ApiException(404, $"get {NameOf(request)}: no such volume"));
            return;
        }

        if (request.QueryBool(RemoteAccess.NodePrune.Mark) && Store.IsProtected(volume.Name))
        {
            throw new ApiException(409, "it may hold data that is still needed: see `swarm doctor`, or remove it by name");
        }

        var isOld = request.QueryBool("released") || Store.IsOld(volume.Name);
        if (!Store.TryRemove(volume.Name, () => (user = isOld ? UserOfOldCopy(volume.Name) : User(volume.Name)) is not null))
        {
            throw new ApiException(409, $"remove {volume.Name}: volume is in use - [{user!.Id}]");
        }

        await request.WriteEmptyAsync(204);
    }

    private Task PruneAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("label", "label!", "all", "until");
        var isWhole = filters.Switch("all") ?? request.Version < new ApiVersion(1, 42);
        var isPrunable = filters.Prunable(time.GetUtcNow());

        // What a service has left goes only by an explicit age, which counts from when it was set aside.
        bool MayGo(VolumeRecord volume) => User(volume.Name) is null && (filters.Has("until") && VolumeStore.RetiredAt(volume) is { } since
            ? isPrunable(volume.Labels, since) && !Store.IsMounted(volume.Name)
            : (isWhole || IsAnonymous(volume.Name)) && isPrunable(volume.Labels, volume.Created) && !Store.IsProtected(volume.Name));
        var removed = Store.List().Where(MayGo)
            .Select(volume => (Record: volume, volume.Name, Bytes: Math.Max(DiskUsageRoutes.SizeOf(volume.Path), 0)))
            .Where(volume => Store.TryRemove(volume.Name, () => !MayGo(volume.Record))).ToList();
        events.Pruned("volume", removed.Sum(volume => volume.Bytes));
        return request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringList("VolumesDeleted", removed.Select(volume => volume.Name));
            json.WriteNumber("SpaceReclaimed", removed.Sum(volume => volume.Bytes));
            json.WriteEndObject();
        });
    }

    private static bool IsAnonymous(string name) => name.Length == 64 && name.All(char.IsAsciiHexDigitLower);

    private ContainerRecord? User(string name) => UsersOf(name).FirstOrDefault();

    /// <summary>The swarm keeps the containers of ended tasks, also of those that never ran, and starts none of them again.</summary>
    private ContainerRecord? UserOfOldCopy(string name) => Store.IsMounted(name)
        ? UsersOf(name).MaxBy(container => container.IsRunning)
        : UsersOf(name).FirstOrDefault(container => container.Config.Owner.Length == 0);

    private IEnumerable<ContainerRecord> UsersOf(string name) =>
        (containers?.List() ?? []).Where(container => container.MountPoints.Any(mount => mount.Volume == name));

    /// <summary>A volume; with its bytes and its containers where somebody asked for them.</summary>
    internal static void Write(Utf8JsonWriter json, VolumeRecord volume, (long Bytes, int Users)? usage = null, PluginVolume? told = null)
    {
        json.WriteStartObject();
        json.WriteString("CreatedAt", GoTime.Format(volume.Created));
        json.WriteString("Driver", told?.Driver ?? "local");
        json.MapOrNull("Labels", volume.Labels);
        json.WriteString("Mountpoint", volume.Path);
        json.WriteString("Name", volume.Name);
        json.MapOrNull("Options", volume.Options);
        json.WriteString("Scope", told?.IsGlobal == true ? "global" : "local");
        if (told?.Status is { } status && status.GetPropertyCount() > 0)
        {
            json.WritePropertyName("Status");
            status.WriteTo(json);
        }

        if (usage is { } known)
        {
            json.WriteStartObject("UsageData");
            json.WriteNumber("RefCount", known.Users);
            json.WriteNumber("Size", known.Bytes);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }
}
