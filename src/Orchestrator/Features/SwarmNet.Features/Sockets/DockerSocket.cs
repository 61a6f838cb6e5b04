namespace SwarmNet.Features.Sockets;

/// <summary>
/// The path at which Docker's clients, GUIs and stack files look for an engine: a link to our socket, as long as no other engine has it. One that
/// starts later takes it over by its own means.
/// </summary>
internal static class DockerSocket
{
    public const string DefaultPath = "/var/run/docker.sock";

    /// <summary>Makes the link; false when another engine answers there, or the place cannot be written.</summary>
    public static bool TryClaim(string path, string socket)
    {
        if (ListeningSocket.IsServed(path))
        {
            return LeadsTo(path, socket);
        }

        try
        {
            File.Delete(path);
            File.CreateSymbolicLink(path, socket);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Whether the path is our link to that socket.</summary>
    public static bool LeadsTo(string path, string socket) => new FileInfo(path).LinkTarget == socket;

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
}
