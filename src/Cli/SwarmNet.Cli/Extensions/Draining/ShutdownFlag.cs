using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Extensions.Draining;

/// <summary><c>swarm daemon --shutdown</c>: sends SIGPWR to the process at the daemon's socket, and waits for its end.</summary>
internal static class ShutdownFlag
{
    public static Command AddTo(Command daemon) => daemon with
    {
        Flags = flags =>
        {
            daemon.Flags!(flags);
            flags.Bool("shutdown", "", "Make the running daemon move its tasks away and exit; automatic when systemd shuts the host down");
        },
        Run = invocation => invocation.Flags.IsSet("shutdown") ? Run(invocation) : daemon.Run!(invocation),
    };

    private static int Run(Invocation invocation)
    {
        try
        {
            using var daemon = Find(DaemonCommand.ConfigurationOf(invocation.Flags).Load().Socket);
            daemon.SendSignal(SIGPWR);
            while (!daemon.HasExited)
            {
                Thread.Sleep(50);
            }

            return 0;
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException or LinuxException)
        {
            throw new CliException(e.Message);
        }
    }

    private static PidFd Find(string path)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Connect(new UnixDomainSocketEndPoint(path));

            // struct ucred: pid, uid, gid.
            Span<int> peer = stackalloc int[3];
            socket.GetRawSocketOption(SOL_SOCKET, SO_PEERCRED, MemoryMarshal.AsBytes(peer));
            return peer[0] > 0 ? PidFd.Open(peer[0]) : throw new CliException($"the daemon at {path} is no process that can be seen from here: run this on its host");
        }
        catch (SocketException e)
        {
            throw new CliException($"no daemon answers at {path} ({e.Message}): run this as root, with the daemon's own --config-file and --exec-root");
        }
    }
}
