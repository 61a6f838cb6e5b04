using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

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
    NetworkSettings NetworkSettings) : IKeepsAnswer
{
    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;

    /// <summary><c>StopTimeout</c> is in seconds.</summary>
    internal sealed record Settings(
        string Image,
        string Hostname,
        string WorkingDir,
        List<string> Entrypoint,
        bool Tty,
        bool OpenStdin,
        long? StopTimeout,
        IDictionary<string, string> Labels);

    internal sealed record HostSettings(
        bool AutoRemove,
        Restarts RestartPolicy,
        LogConfig LogConfig,
        string NetworkMode,
        string PidMode,
        string IpcMode,
        string UTSMode,
        List<string> Links,
        List<string> Binds,
        List<string> VolumesFrom,
        List<Mount> Mounts,
        IDictionary<string, string> Tmpfs,
        IDictionary<string, string> Annotations);

    internal sealed record Restarts(string Name);
}
