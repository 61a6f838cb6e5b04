using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon.Sockets;

/// <summary>
/// A bind mount holds a socket's file, not its path. When the daemon had to bind a socket anew, because no keeper held the old one, this
/// mounts the new one into the running containers that have the old one.
/// </summary>
internal static partial class MountedSockets
{
    /// <summary>Repairs the mounts of the sockets at these paths, whichever link a container names them by.</summary>
    public static void Refresh(IEnumerable<string> paths, IEnumerable<ContainerRecord> containers, ILogger logger)
    {
        var sockets = paths.Select(SocketAt).OfType<(uint, uint, ulong)>().ToHashSet();
        foreach (var container in containers.Where(container => container.Pid > 0))
        {
            foreach (var mount in container.MountPoints.Where(mount => mount.Type == "bind" && IsCandidate(mount.Source)))
            {
                try
                {
                    if (SocketAt(mount.Source) is { } source && sockets.Contains(source)
                        && SocketMount.Refresh(container.Pid, mount.Source, mount.Destination, mount.IsReadOnly))
                    {
                        LogRefreshed(logger, container.Config.Name, mount.Destination);
                    }
                }
                catch (LinuxException e)
                {
                    LogStale(logger, container.Config.Name, mount.Destination, e.Message);
                }
            }
        }

        // Other sources are not looked at: one on a file server that does not answer would hold up the daemon's start.
        bool IsCandidate(string source) =>
            source.EndsWith(".sock", StringComparison.Ordinal) || paths.Any(path => Path.GetFileName(path) == Path.GetFileName(source));
    }

    private static unsafe (uint, uint, ulong)? SocketAt(string path)
    {
        using CString name = new(path);
        statx status;
        return statx(AT_FDCWD, name, 0, STATX_BASIC_STATS, &status) == 0
            ? (status.stx_dev_major, status.stx_dev_minor, status.stx_ino)
            : null;
    }

    [LoggerMessage(5071, LogLevel.Information, "Container {Container}: the API's new socket is mounted at {Destination}")]
    private static partial void LogRefreshed(ILogger logger, string container, string destination);

    [LoggerMessage(5072, LogLevel.Warning, "Container {Container} may have a dead API socket at {Destination}; restart it: {Reason}")]
    private static partial void LogStale(ILogger logger, string container, string destination, string reason);
}
