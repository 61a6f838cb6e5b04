using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Policy;

/// <summary>Not Docker's. Of a body like that of a creation, only <see cref="NetworkLabels.Changeable"/> are applied.</summary>
internal static class NetworkUpdateRoute
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        new("POST", "/networks/{id}/update", request => UpdateAsync(api, request), RouteRights.Deploy)
        {
            Decide = static _ => Task.FromResult(RouteScope.Leader),
        },
    ];

    private static async Task UpdateAsync(RouteContext api, ApiRequest request)
    {
        var labels = (await request.ReadObjectAsync("NetworkCreateRequest")).Map("Labels");
        var version = request.Query("version") is not { Length: > 0 } text ? (ulong?)null
            : ulong.TryParse(text, out var index) ? index : throw new ApiException(400, $"invalid network version '{text}'");
        var access = api.Cluster();
        var earlier = access.View;
        var network = ObjectLookup.Network(earlier, request["id"]);
        var updated =
            await NetworkLabels.UpdateAsync(access.ControlFor(request), network.Id, version, labels.ToDictionary(), request.Aborted);
        var warnings = api.Warnings(new ApiTopic.Change(request, earlier, access.View, network, updated)).ToList();
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", network.Id);
            json.StringListIfAny("Warnings", warnings);
            json.WriteEndObject();
        });
    }
}
