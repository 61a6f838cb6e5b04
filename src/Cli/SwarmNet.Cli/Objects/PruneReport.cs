using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>The answer to a <c>prune</c> of any kind of object. Only the list of that kind has entries.</summary>
internal sealed record PruneReport(
    List<string> ContainersDeleted,
    List<string> NetworksDeleted,
    List<string> VolumesDeleted,
    List<ImageDeleteResponse> ImagesDeleted,
    long SpaceReclaimed);
