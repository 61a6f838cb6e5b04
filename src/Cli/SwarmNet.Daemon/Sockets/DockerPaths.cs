using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Sockets;

/// <summary>
/// Stack files bind folders of <c>/var/lib/docker</c> to read volumes and logs. While this daemon serves Docker's socket, such a mount
/// gets our folder, which has the same layout. Nothing is created in Docker's folder, so an engine can take it back at any time.
/// </summary>
/// <param name="dataRoot">The daemon's state folder.</param>
/// <param name="servesDockerSocket">Whether Docker's socket leads to this daemon now.</param>
/// <param name="dockerRoot">Docker's state folder.</param>
internal sealed class DockerPaths(string dataRoot, Func<bool> servesDockerSocket, string dockerRoot = "/var/lib/docker")
{
    /// <summary>The host path that a bind mount gets.</summary>
    public string SourceOf(Mount mount)
    {
        var relative = Path.GetRelativePath(dockerRoot, mount.Source).TrimEnd('/');
        var own = Path.GetFullPath(Path.Combine(dataRoot, relative));
        var isOurs = relative.Split('/') switch
        {
            // A container that writes there, such as Docker in Docker, would damage our state.
            ["."] => mount.Readonly,
            ["volumes" or "containers"] => true,

            // What only a Docker Engine has stays within reach, for example to copy a volume. Its copy of a migrated one is frozen.
            ["volumes", var name, "_data", ..] => Path.Exists(Path.Combine(dataRoot, "volumes", name, "_data")),
            ["volumes", _] => Path.Exists(own),
            ["volumes" or "containers", ..] => !Path.Exists(mount.Source) && Path.Exists(own),
            _ => false,
        };
        return isOurs && servesDockerSocket() ? own : mount.Source;
    }
}
