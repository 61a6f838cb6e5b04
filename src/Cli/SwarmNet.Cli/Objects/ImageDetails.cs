using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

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
    RootFS RootFS) : IImage, IFromAnyNode, IKeepsAnswer
{
    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;
}
