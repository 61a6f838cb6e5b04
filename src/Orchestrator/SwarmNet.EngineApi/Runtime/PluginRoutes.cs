using System.Globalization;
using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/plugins</c>: the managed volume plugins of this node.</summary>
internal sealed class PluginRoutes(ManagedPlugins? plugins)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/plugins", ListAsync),
        new("GET", "/plugins/privileges", PrivilegesAsync),
        new("GET", "/plugins/{name*}/json", request => request.WriteJsonAsync(200, json => Write(json, Plugins.Inspect(request["name"])))),
        new("POST", "/plugins/pull", PullAsync),
        new("POST", "/plugins/create", CreateAsync),
        new("POST", "/plugins/{name*}/enable", EnableAsync),
        new("POST", "/plugins/{name*}/disable", DisableAsync),
        new("POST", "/plugins/{name*}/set", SetAsync),
        new("POST", "/plugins/{name*}/upgrade", UpgradeAsync),
        new("POST", "/plugins/{name*}/push", PushAsync),
        new("DELETE", "/plugins/{name*}", RemoveAsync),
    ];

    private ManagedPlugins Plugins => plugins ?? throw new ApiException(501, "this engine runs no plugins");

    private static void Write(Utf8JsonWriter json, ManagedPlugin plugin) => plugin.ToJson().WriteTo(json);

    private static ImageReference Remote(ApiRequest request) => RegistryRoutes.Name(request.Query("remote"));

    /// <summary>Reads a body that is a list, or null for an empty one.</summary>
    private static async Task<List<T>> ReadListAsync<T>(ApiRequest request, string of, Func<JsonElement, T> read)
    {
        var body = await request.ReadJsonAsync();
        try
        {
            return body.IsEmpty || JsonElement.Parse(body.Span) is not { ValueKind: not JsonValueKind.Null } list ? []
                : [.. list.EnumerateArray().Select(read)];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw new ApiException(400, $"invalid JSON: the body must be a list of {of}");
        }
    }

    private static Task<List<PluginPrivilege>> ReadGrantedAsync(ApiRequest request) => ReadListAsync(
        request, "privileges, each with Name and Value",
        one => new PluginPrivilege(Text(one.GetProperty("Name")), "", [.. one.GetProperty("Value").EnumerateArray().Select(Text)]));

    private static string Text(JsonElement text) => text.GetString() ?? "";

    private Task ListAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("enabled", "capability");
        var isEnabled = filters.Flag("enabled");
        var listed = filters.IsMatch("capability", "volumedriver") ? plugins?.List() ?? [] : [];
        return request.WriteListAsync(listed.Where(plugin => isEnabled is null || plugin.IsEnabled == isEnabled), Write);
    }

    private async Task PrivilegesAsync(ApiRequest request) => await request.WriteListAsync(
        await Plugins.PrivilegesAsync(Remote(request), RegistryRoutes.Credentials(request), request.Aborted),
        static (json, privilege) =>
        {
            json.WriteStartObject();
            json.WriteString("Name", privilege.Name);
            json.WriteString("Description", privilege.Description);
            json.StringList("Value", privilege.Value);
            json.WriteEndObject();
        });

    private async Task PullAsync(ApiRequest request)
    {
        var (remote, granted) = (Remote(request), await ReadGrantedAsync(request));
        var name = (request.Query("name") is { Length: > 0 } alias ? RegistryRoutes.Name(alias)
            : remote with { Tag = remote.Tag ?? "latest", Digest = null }).ToString();
        request.Http.Response.Headers["Docker-Plugin-Name"] = name;
        await RegistryRoutes.TellAsync(request, (progress, cancellationToken) =>
            Plugins.InstallAsync(name, remote, RegistryRoutes.Credentials(request), granted, progress, cancellationToken));
    }

    private async Task UpgradeAsync(ApiRequest request)
    {
        var (remote, granted) = (Remote(request), await ReadGrantedAsync(request));
        request.Http.Response.Headers["Docker-Plugin-Name"] = Plugins.Inspect(request["name"]).Name;
        await RegistryRoutes.TellAsync(request, (progress, cancellationToken) =>
            Plugins.UpgradeAsync(request["name"], remote, RegistryRoutes.Credentials(request), granted, progress, cancellationToken));
    }

    private Task PushAsync(ApiRequest request) => RegistryRoutes.TellAsync(request, (progress, cancellationToken) =>
        Plugins.PushAsync(request["name"], RegistryRoutes.Credentials(request), progress, cancellationToken));

    private async Task CreateAsync(ApiRequest request)
    {
        await Plugins.CreateAsync(request.Query("name"), request.UnlimitedBody(), request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task EnableAsync(ApiRequest request)
    {
        var text = request.Query("timeout") is { Length: > 0 } given ? given : "0";
        var timeout = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) ? seconds
            : throw new ApiException(400, $"invalid timeout {text}: give a number of seconds");
        await Plugins.EnableAsync(request["name"], timeout, request.Aborted);
        await request.WriteEmptyAsync(200);
    }

    private async Task DisableAsync(ApiRequest request)
    {
        await Plugins.DisableAsync(request["name"], request.QueryFlag("force"), request.Aborted);
        await request.WriteEmptyAsync(200);
    }

    private async Task SetAsync(ApiRequest request)
    {
        await Plugins.SetAsync(request["name"], await ReadListAsync(request, "strings", Text), request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        await Plugins.RemoveAsync(request["name"], request.QueryFlag("force"), request.Aborted);
        await request.WriteEmptyAsync(200);
    }
}
