using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using static Tmds.Linux.LibC;

namespace SwarmNet.Portable;

/// <summary>Finds the process that listens on a unix socket.</summary>
[SupportedOSPlatform("linux")]
internal static class LinuxListener
{
    /// <summary>The argument that starts the swarm program as a socket keeper.</summary>
    public const string KeeperWord = "socket-keeper";

    /// <summary>The process that listened when a unix socket was connected; 0 when it is outside this PID namespace.</summary>
    public static int ProcessOf(Socket connected)
    {
        // struct ucred: pid, uid, gid.
        Span<int> peer = stackalloc int[3];
        connected.GetRawSocketOption(SOL_SOCKET, SO_PEERCRED, MemoryMarshal.AsBytes(peer));
        return peer[0];
    }

    /// <summary>Whether a unix socket was connected while only a keeper listened. False where /proc does not show the listener.</summary>
    public static bool IsKeeper(Socket connected)
    {
        try
        {
            return File.ReadAllText($"/proc/{ProcessOf(connected)}/cmdline").Contains($"\0{KeeperWord}\0", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
