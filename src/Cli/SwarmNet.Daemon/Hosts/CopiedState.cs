using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using SwarmNet.Manager.Control;

namespace SwarmNet.Daemon.Hosts;

/// <summary>
/// Recognizes a state folder that was copied while containers ran. They keep their mounts, so they go on writing to the original. A shim
/// works in its container's folder <c>io</c>, which shows where that is.
/// </summary>
internal static class CopiedState
{
    /// <exception cref="IOException">A container that this folder lists runs in another one.</exception>
    public static void Refuse(string stateFolder)
    {
        var containers = Path.Combine(stateFolder, "containers");
        var count = StoredPath.IsFolder(containers) ? Directory.GetDirectories(containers).Count(RunsElsewhere) : 0;
        if (count > 0)
        {
            throw new IOException(
                $"{stateFolder} was copied while containers ran, and {count} of them still write to the original folder: "
                + "stop them with `swarm daemon --withdraw`, copy the original again if it still exists, and start the daemon");
        }
    }

    private static bool RunsElsewhere(string container)
    {
        var io = Path.Combine(container, "io");
        try
        {
            if (!File.Exists(Path.Combine(io, "started")))
            {
                return false;
            }

            // Another process may have the shim's number by now.
            var working = $"/proc/{File.ReadAllText(Path.Combine(io, "shim")).Split(' ')[0]}/cwd";
            if (FileNodes.TryReadLink(working)?.Contains($"/{Path.GetFileName(container)}/io", StringComparison.Ordinal) != true)
            {
                return false;
            }

            return FolderIdentity.Differs(working, io);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or LinuxException)
        {
            // The shim has ended, or its file is damaged, which its adoption reports.
            return false;
        }
    }
}
