using System.Net.Sockets;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Linux;
using SwarmNet.Portable;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Features.Draining;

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
            // A daemon that is still starting has the socket, but no handler for the signal yet.
            DaemonSocket.Ping(path, TimeSpan.FromSeconds(60));
            using var socket = DaemonSocket.Connect(path, TimeSpan.Zero);
            return LinuxListener.ProcessOf(socket) is > 0 and var pid ? PidFd.Open(pid)
                : throw new CliException($"the daemon at {path} is no process that can be seen from here: run this on its host");
        }
        catch (SocketException e)
        {
            throw new CliException($"no daemon answers at {path} ({e.Message}): run this as root, with the daemon's own --config-file and --exec-root");
        }
    }
}
