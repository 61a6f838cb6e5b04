using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.Features.Builds;

/// <summary>Builds of images, which buildah carries out.</summary>
internal sealed class BuildsFeature : DaemonFeature
{
    public override IEnumerable<DiskUsageRoutes.Usage> DiskUsage(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.BuildCache && BuildRoutes.In(api).CacheUsage() is { } cache ? [cache] : [];
}
