using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>What commands read of <c>GET /containers/{id}/json</c>. <c>Image</c> is an ID, and <c>Name</c> begins with a slash.</summary>
internal sealed record ContainerDetails(
    string Id,
    string Name,
    string Image,
    State State,
    ContainerDetails.Settings Config,
    ContainerDetails.HostSettings HostConfig,
    List<MountPoint> Mounts,
    NetworkSettings NetworkSettings)
{
    /// <summary><c>StopTimeout</c> is in seconds.</summary>
    internal sealed record Settings(
        string Image, string Hostname, string WorkingDir, bool Tty, bool OpenStdin, long? StopTimeout, IDictionary<string, string> Labels);

    internal sealed record HostSettings(bool AutoRemove);
}
