using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>The answer to <c>GET /system/df</c>, in the form before API 1.52.</summary>
internal sealed record DiskReport(
    long LayersSize,
    List<ImageSummary> Images,
    List<ContainerSummary> Containers,
    List<VolumeResponse> Volumes,
    List<DiskReport.CacheRecord> BuildCache)
{
    internal sealed record CacheRecord(
        string ID, string Type, bool InUse, bool Shared, long Size, string CreatedAt, string LastUsedAt, long UsageCount);
}
