using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>What commands read of <c>GET /images/{name}/json</c>.</summary>
internal sealed record ImageDetails(
    string Id,
    List<string> RepoTags,
    List<string> RepoDigests,
    string Created,
    long Size,
    string Architecture,
    string Os,
    DockerOCIImageConfig Config,
    RootFS RootFS) : IImage;
