using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Policy;

/// <summary>Not Docker's. Of a body like that of a creation, only <see cref="NetworkLabels.Changeable"/> are applied.</summary>
internal static class NetworkUpdateRoute
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [PolicyCalls.UpdateNetwork.Map((request, target, body) => UpdateAsync(api, request, target, body))];

    private static async Task<UpdatedNetwork> UpdateAsync(
        RouteContext api, ApiRequest request, NetworkTarget target, NetworkLabelChange body)
    {
        var access = api.Cluster();
        var earlier = access.View;
        var network = ObjectLookup.Network(earlier, target.Id);
        var updated =
            await NetworkLabels.UpdateAsync(access.ControlFor(request), network.Id, target.Version, body.Labels, request.Aborted);
        var warnings = api.Warnings(new ApiTopic.Change(request, earlier, access.View, network, updated)).ToList();
        return new() { ID = network.Id, Warnings = warnings };
    }
}
