using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Features.BuildKit;

namespace SwarmNet.Features.Builds;

/// <summary>The protocol of Docker's classic builder. Steps run as root and may use the host's network, so only admins may build.</summary>
internal sealed class BuildRoutes(EngineApiOptions options, BuildKitCache buildKit)
{
    private const string CacheId = "buildah";
    private const int MaxQuietChars = 64 * 1024;

    private readonly ImageBuilder? builder = options is { Puller: { } puller, Networks: IContainerNetworks networks }
        ? new ImageBuilder(puller, networks, options.Containers, options.Engine.StateFolder, options.Engine.CgroupParent, options.Time)
        : null;

    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/build", RegistryUserAgent.PassOn(BuildAsync)),
        new("POST", "/build/prune", PruneAsync),
        BuilderCalls.Describe.Map(DescribeAsync),
        BuilderCalls.MarkDeployed.Map((request, built) => Builder.MarkDeploymentBuildAsync(built.Image, request.Aborted)),
    ];

    private ImageBuilder Builder => builder ?? throw new ApiException(501, "this engine builds no images");

    /// <summary>A Docker Engine that has the node's images also builds them.</summary>
    public static IEnumerable<ApiRoute> Of(RouteContext api) => api.Tunnel is null ? In(api).All : [];

    public static BuildRoutes In(RouteContext api) => api.Shared.Get(() => new BuildRoutes(api.Options, new(api)));

    /// <summary>The cache as one record of <c>GET /system/df</c>; null while it is empty.</summary>
    public DiskUsageRoutes.Usage? CacheUsage()
    {
        if (builder is null || new DirectoryInfo(builder.CacheFolder) is not { Exists: true } cache)
        {
            return null;
        }

        var (bytes, isInUse) = (Math.Max(0, DiskUsageRoutes.SizeOf(cache.FullName)), builder.IsBuilding);
        return new(bytes, isInUse, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", CacheId);
            json.WriteString("Type", "regular");
            json.WriteString("Description", "base images and layers of builds");
            json.WriteBoolean("InUse", isInUse);
            json.WriteBoolean("Shared", false);
            json.WriteNumber("Size", bytes);
            json.WriteString("CreatedAt", cache.CreationTimeUtc);
            json.WriteString("LastUsedAt", cache.LastWriteTimeUtc);
            json.WriteEndObject();
        });
    }

    private async Task<BuilderInfo> DescribeAsync(ApiRequest request, LayersQuery query)
    {
        var layers = query.Layer.FindAll(Builder.HasLayer);
        try
        {
            return new() { Buildah = (await BuildahVersion.ReadAsync(request.Aborted)).ToString(), Layers = layers };
        }
        catch (ApiException e)
        {
            return new() { Problem = e.Message, Layers = layers };
        }
    }

    private IEnumerable<(string Name, string Address)> WithConfiguredGateway((string Name, string Address) host) =>
        host.Address == "host-gateway" && options.HostGatewayAddresses.Count > 0
            ? options.HostGatewayAddresses.Select(address => (host.Name, address.ToString())) : [host];

    private async Task BuildAsync(ApiRequest request)
    {
        var context = request.UnlimitedBody();
        request.Http.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        var build = BuildQuery.Read(request);
        build = build with { Hosts = [.. build.Hosts.SelectMany(WithConfiguredGateway)] };
        var (isQuiet, held) = (request.QueryFlag("q"), "");
        Stream? body = null;
        string id;
        try
        {
            id = await Builder.BuildAsync(build, context, isQuiet ? HoldAsync : PrintAsync, request.Aborted);
        }
        catch (Exception e) when ((body is not null || held.Length > 0)
            && e is ApiException or ImageException or ContainerException or IOException)
        {
            await (isQuiet ? PrintAsync(held) : Task.CompletedTask);
            await SendAsync(json => EngineApi.Runtime.ImageJson.WriteError(json, e.Message, (e as StepException)?.ExitCode));
            return;
        }

        if (isQuiet)
        {
            await PrintAsync(id + "\n");
            return;
        }

        await SendAsync(json =>
        {
            // Clients of version 2 look for the ID under this name.
            json.StringIfAny("id", request.Query("version") == "2" ? "moby.image.id" : "");
            json.WriteStartObject("aux");
            json.WriteString("ID", id);
            json.WriteEndObject();
        });

        // Clients match these lines.
        await PrintAsync($"Successfully built {id["sha256:".Length..][..12]}\n");
        foreach (var tag in build.Tags)
        {
            await PrintAsync($"Successfully tagged {(ImageReference.TryParse(tag, out var name, out _) ? name.FamiliarTag : tag)}\n");
        }

        // A quiet build shows its output only if it fails.
        Task HoldAsync(string text)
        {
            held = held[Math.Max(0, held.Length - MaxQuietChars)..] + text;
            return Task.CompletedTask;
        }

        Task PrintAsync(string text) => SendAsync(json => json.WriteString("stream", text));

        async Task SendAsync(Action<Utf8JsonWriter> write) =>
            await request.WriteMessageAsync(body ??= await request.StartStreamAsync("application/json"), write);
    }

    /// <summary>buildah's cache is one record, which goes or stays as a whole. A filter on anything but its age keeps it.</summary>
    private async Task PruneAsync(ApiRequest request)
    {
        var filters = request.Filters();
        var until = filters.Moment("until", options.Time.GetUtcNow()) ?? filters.Moment("unused-for", options.Time.GetUtcNow());
        var kept = Math.Max(Math.Max(Bytes("keep-storage"), Bytes("reserved-space")), Bytes("max-used-space"));
        var wantedFree = Bytes("min-free-space");
        var bytes = CacheUsage()?.Bytes;
        var isPruned = builder is not null && bytes is not null
            && Goes(builder.CacheFolder, bytes.Value, Directory.GetLastWriteTimeUtc(builder.CacheFolder)) && await builder.PruneAsync();
        var records = await buildKit.PruneAsync(
            new()
            {
                All = request.QueryFlag("all"),
                Filters = { BuildKitCache.FiltersOf(filters) },
                KeepNanoseconds = until is { } since ? Math.Max(0, (options.Time.GetUtcNow() - since).Ticks) * 100 : 0,
                ReservedSpace = Math.Max(Bytes("keep-storage"), Bytes("reserved-space")),
                MaxUsedSpace = Bytes("max-used-space"),
                MinFreeSpace = wantedFree,
            },
            Goes,
            request.Aborted);
        records.InsertRange(0, isPruned ? [new() { Id = CacheId, Size = bytes ?? 0 }] : []);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            if (records.Count > 0)
            {
                json.StringList("CachesDeleted", records.Select(record => record.Id));
            }
            else
            {
                json.WriteNull("CachesDeleted");
            }

            json.WriteNumber("SpaceReclaimed", records.Sum(record => record.Size));
            json.WriteEndObject();
        });

        bool Goes(string folder, long size, DateTime lastUse) => size >= kept && filters.Keys.All(key => key is "until" or "unused-for")
            && !(until < lastUse) && (wantedFree == 0 || new DriveInfo(folder).AvailableFreeSpace < wantedFree);

        long Bytes(string name) => request.Query(name) is not { Length: > 0 } text ? 0
            : long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number
            : throw new ApiException(400, $"{name} is in bytes and expects an integer, got {text}");
    }
}
