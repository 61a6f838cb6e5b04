using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/volumes</c>: the local volumes of this node.</summary>
internal sealed class VolumeRoutes(VolumeStore? store, IContainerEngine? containers, LocalEvents events)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/volumes", ListAsync),
        new("GET", "/volumes/{name}", InspectAsync),
        new("POST", "/volumes/create", CreateAsync),
        new("POST", "/volumes/prune", PruneAsync),
        new("DELETE", "/volumes/{name}", RemoveAsync),
    ];

    private VolumeStore Store => store ?? throw new ApiException(501, "this engine keeps no volumes");

    private Task ListAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("name", "label", "driver", "dangling");
        var dangling = filters.Flag("dangling");
        var volumes = (store?.List() ?? []).Where(volume =>
            filters.IsMatch("name", volume.Name)
            && filters.Is("driver", "local")
            && (dangling is null || dangling == (User(volume.Name) is null))
            && filters.HasLabels("label", volume.Labels));
        return request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.List("Volumes", volumes, (json, volume) => Write(json, volume));
            json.WriteNull("Warnings");
            json.WriteEndObject();
        });
    }

    private Task InspectAsync(ApiRequest request)
    {
        var volume = Find(request["name"]);
        return request.WriteJsonAsync(200, json => Write(json, volume));
    }

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("CreateOptions");
        if (body.Object("ClusterVolumeSpec", "ClusterVolumeSpec") is not null)
        {
            throw new ApiException(501, Protocol.PluginRefusals.ClusterVolumes);
        }

        if (body.String("Driver") is not ("" or "local") and var driver)
        {
            throw new ApiException(404, $"error looking up volume plugin {driver}: plugin \"{driver}\" not found");
        }

        var volume = Store.Create(body.String("Name"), body.Map("Labels"), body.Map("DriverOpts"));
        await request.WriteJsonAsync(201, json => Write(json, volume));
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        if (Store.Find(request["name"]) is not { } volume)
        {
            await request.WriteEmptyAsync(request.QueryFlag("force") ? 204 : throw new ApiException(404, $"get {request["name"]}: no such volume"));
            return;
        }

        ContainerRecord? user = null;
        if (!Store.TryRemove(volume.Name, () => (user = User(volume.Name)) is not null))
        {
            throw new ApiException(409, $"remove {volume.Name}: volume is in use - [{user!.Id}]");
        }

        await request.WriteEmptyAsync(204);
    }

    private Task PruneAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("label", "label!", "all");
        var isWhole = filters.Flag("all") ?? request.Version < new ApiVersion(1, 42);
        var isPrunable = filters.Prunable(default);
        var removed = Store.List()
            .Where(volume => (isWhole || IsAnonymous(volume.Name)) && isPrunable(volume.Labels, null) && User(volume.Name) is null)
            .Where(volume => !Store.IsProtected(volume.Name))
            .Select(volume => (volume.Name, Bytes: Math.Max(DiskUsageRoutes.SizeOf(volume.Path), 0)))
            .Where(volume => Store.TryRemove(volume.Name, () => User(volume.Name) is not null)).ToList();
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

    private VolumeRecord Find(string name) => (store?.List() ?? []).FirstOrDefault(volume => volume.Name == name)
        ?? throw new ApiException(404, $"get {name}: no such volume");

    private ContainerRecord? User(string name) =>
        (containers?.List() ?? []).FirstOrDefault(container => container.MountPoints.Any(mount => mount.Volume == name));

    /// <summary>A volume; with its bytes and its containers where somebody asked for them.</summary>
    internal static void Write(Utf8JsonWriter json, VolumeRecord volume, (long Bytes, int Users)? usage = null)
    {
        json.WriteStartObject();
        json.WriteString("CreatedAt", GoTime.Format(volume.Created));
        json.WriteString("Driver", "local");
        json.MapOrNull("Labels", volume.Labels);
        json.WriteString("Mountpoint", volume.Path);
        json.WriteString("Name", volume.Name);
        json.MapOrNull("Options", volume.Options);
        json.WriteString("Scope", "local");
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
