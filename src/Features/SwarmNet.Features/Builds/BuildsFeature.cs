using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.Features.Builds;

/// <summary>Builds of images, which buildah carries out.</summary>
internal sealed class BuildsFeature : DaemonFeature
{
    public override Task<IEnumerable<DiskUsageRoutes.Usage>> DiskUsageAsync(
        RouteContext api, ApiTopic topic, CancellationToken cancellationToken) => Task.FromResult<IEnumerable<DiskUsageRoutes.Usage>>(
        topic is ApiTopic.BuildCache && BuildRoutes.In(api).CacheUsage() is { } cache ? [cache] : []);
}
