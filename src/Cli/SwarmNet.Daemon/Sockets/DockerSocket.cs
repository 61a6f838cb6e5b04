using SwarmNet.Engine.Images;

namespace SwarmNet.Daemon.Sockets;

/// <summary>
/// The path at which Docker's clients, GUIs and stack files look for an engine: a link to our socket, as long as no other engine has it. One that
/// starts later takes it over by its own means.
/// </summary>
internal static class DockerSocket
{
    public const string DefaultPath = "/var/run/docker.sock";

    /// <summary>Makes the link; false when another engine answers there, a folder is there, or the place cannot be written.</summary>
    public static bool TryClaim(string path, string socket)
    {
        if (Directory.Exists(path) || (ListeningSocket.IsServed(path) && !LeadsTo(path, socket)))
        {
            return false;
        }

        try
        {
            // By a rename, because clients may be using the link that is there.
            File.Delete(path + ".swarmnet");
            File.CreateSymbolicLink(path + ".swarmnet", TargetOf(path, socket));
            File.Move(path + ".swarmnet", path, overwrite: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return LeadsTo(path, socket);
        }
    }

    /// <summary>Whether the path is our link to that socket.</summary>
    public static bool LeadsTo(string path, string socket) =>
        new FileInfo(path).LinkTarget is { } target && (target == socket || target == TargetOf(path, socket));

    /// <summary>Whether an engine other than a daemon of ours answers there.</summary>
    public static bool HasOtherEngine(string path) => new FileInfo(path).LinkTarget is null && ListeningSocket.IsServed(path);

    /// <summary>Removes the link if it is still ours.</summary>
    public static void Release(string path, string socket)
    {
        if (LeadsTo(path, socket))
        {
            File.Delete(path);
        }
    }

    /// <summary>
    /// Relative for a socket below the link's folder, so that it holds where a container has that folder under another name.
    /// </summary>
    private static string TargetOf(string path, string socket)
    {
        var folder = Path.GetFullPath(ScopedPath.Resolve("/", Path.GetDirectoryName(path)!, followLast: true)).TrimEnd('/') + "/";
        return socket.StartsWith(folder, StringComparison.Ordinal) ? socket[folder.Length..] : socket;
    }
}
