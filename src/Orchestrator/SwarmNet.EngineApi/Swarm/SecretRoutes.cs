using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The routes under <c>/secrets</c> and <c>/configs</c>.</summary>
internal sealed class SecretRoutes(Func<ClusterAccess> cluster)
{
    private static readonly FileKind s_secrets = new(
        "/secrets",
        Filters: ["id", "name", "names", "label"],
        List: (view, filters) => ListCandidates.Of(view.Secrets, filters).Where(one => !one.Internal).Select(one => new StoredFile(one)),
        Find: (view, key) => new(ObjectLookup.Secret(view, key)),
        ReadAsync: async request => new(new Secret { Spec = SecretJson.ReadSecret(await request.ReadObjectAsync("SecretSpec")) }),
        RemoveAsync: (control, id, cancellationToken) => control.RemoveSecretAsync(id, cancellationToken));

    private static readonly FileKind s_configs = new(
        "/configs",
        Filters: ["id", "name", "label"],
        List: (view, filters) => ListCandidates.Of(view.Configs, filters).Select(one => new StoredFile(one)),
        Find: (view, key) => new(ObjectLookup.Config(view, key)),
        ReadAsync: async request => new(new Config { Spec = SecretJson.ReadConfig(await request.ReadObjectAsync("ConfigSpec")) }),
        RemoveAsync: (control, id, cancellationToken) => control.RemoveConfigAsync(id, cancellationToken));

    public IEnumerable<ApiRoute> All => [.. RoutesOf(s_secrets), .. RoutesOf(s_configs)];

    private IEnumerable<ApiRoute> RoutesOf(FileKind kind) =>
    [
        new("GET", kind.Path, request => ListAsync(kind, request)),
        new("POST", kind.Path + "/create", request => CreateAsync(kind, request)),
        new("GET", kind.Path + "/{id}", request => InspectAsync(kind, request)),
        new("DELETE", kind.Path + "/{id}", request => RemoveAsync(kind, request)),
        new("POST", kind.Path + "/{id}/update", request => UpdateAsync(kind, request)),
    ];

    private Task ListAsync(FileKind kind, ApiRequest request)
    {
        var view = cluster().View;
        var filters = request.Filters().Allow(kind.Filters);
        var files = kind.List(view, filters).Where(file =>
            filters.IsPrefix("id", file.Id)
            && filters.IsPrefix("name", file.Annotations.Name)
            && filters.Is("names", file.Annotations.Name)
            && filters.Labels("label", file.Annotations.Labels));
        return request.WriteListAsync(files.OrderBy(file => file.Id, StringComparer.Ordinal), Write);
    }

    private async Task CreateAsync(FileKind kind, ApiRequest request)
    {
        var wanted = await kind.ReadAsync(request);
        var file = await cluster().ControlFor(request).CreateFileAsync(wanted, request.Aborted);
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", file.Id);
            json.WriteEndObject();
        });
    }

    private Task InspectAsync(FileKind kind, ApiRequest request)
    {
        var file = kind.Find(cluster().View, request["id"]);
        return request.WriteJsonAsync(200, json => Write(json, file));
    }

    private async Task RemoveAsync(FileKind kind, ApiRequest request)
    {
        var access = cluster();
        await kind.RemoveAsync(access.ControlFor(request), kind.Find(access.View, request["id"]).Id, request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    /// <summary>Answers nothing, as Docker does, unless a new version was made.</summary>
    private async Task UpdateAsync(FileKind kind, ApiRequest request)
    {
        var wanted = await kind.ReadAsync(request);
        var version = request.ObjectVersion(wanted.Kind);
        var access = cluster();
        var id = kind.Find(access.View, request["id"]).Id;
        var keep = request.Http.Request.Query["keep"].Select(service => ObjectLookup.Service(access.View, service ?? "").Id);
        var file = await access.ControlFor(request).UpdateFileAsync(id, version, wanted, keep, request.Aborted);
        await (file.Id == id ? request.WriteEmptyAsync(200) : request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", file.Id);
            json.StringList("Moves", file.MovingNames(access.View));
            json.WriteEndObject();
        }));
    }

    private static void Write(Utf8JsonWriter json, StoredFile file)
    {
        if (file.Value is Secret secret)
        {
            SecretJson.Write(json, secret);
        }
        else
        {
            SecretJson.Write(json, (Config)file.Value);
        }
    }

    /// <summary>What differs between secrets and configs.</summary>
    private sealed record FileKind(
        string Path,
        string[] Filters,
        Func<StoreView, ApiFilters, IEnumerable<StoredFile>> List,
        Func<StoreView, string, StoredFile> Find,
        Func<ApiRequest, Task<StoredFile>> ReadAsync,
        Func<ControlApi, string, CancellationToken, Task> RemoveAsync);
}
