using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Volumes;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>Not Docker's: releasing a node's copy of a volume, and what a drain would leave behind.</summary>
internal sealed class ClusterVolumeRoutes(Func<ClusterAccess> cluster)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/swarmnet/nodes/{id}/volumes/{name}/release", ReleaseAsync),
        new("GET", "/swarmnet/nodes/{id}/drain-warnings", WarnAsync),
    ];

    private async Task ReleaseAsync(ApiRequest request)
    {
        await VolumeRelease.ReleaseAsync(cluster().ControlFor(request), request["name"], request["id"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private Task WarnAsync(ApiRequest request)
    {
        var view = cluster().View;
        return request.WriteListAsync(
            VolumeWarnings.OfDrain(view, ObjectLookup.Node(view, request["id"])), static (json, warning) => json.WriteStringValue(warning));
    }
}
