using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;
using SwarmNet.Portable;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon.Sockets;

/// <summary>
/// The process that holds the API's listening unix sockets while the daemon restarts, so that connections wait in the backlog. It accepts
/// none of them. When no daemon has taken over within a minute it removes the sockets and ends, so that no client waits for ever.
/// </summary>
/// <remarks>
/// A systemd socket unit would not cover hosts without systemd or the sockets in <c>daemon.json</c>, and it would start a daemon that was
/// stopped on purpose.
/// </remarks>
public static partial class SocketKeeper
{
    private const string Word = LinuxListener.KeeperWord;

    private static readonly TimeSpan s_holdTime = TimeSpan.FromSeconds(60);

    /// <summary>True for a keeper's command line: the program must then call <see cref="Run"/> and do nothing else.</summary>
    public static bool IsAsked(IReadOnlyList<string> arguments) => arguments is [Word, _];

    /// <summary>Runs the keeper, whose standard input is the socket at which daemons find it. Returns the exit code.</summary>
    public static int Run(IReadOnlyList<string> arguments)
    {
        Hold(new ListeningSocket(arguments[1], ListeningSocket.InodeOf(arguments[1]), new FileDescriptor(0)), s_holdTime);
        return 0;
    }

    /// <summary>Starts this program as a keeper. Throws <see cref="LinuxException"/>.</summary>
    internal static async Task StartAsync(ListeningSocket control, string cgroupParent, ILogger logger)
    {
        using var nothing = FileDescriptor.Open("/dev/null", O_WRONLY);
        using var process = await NamespacedProcess.StartAsync(new()
        {
            FileName = ContainerShim.ThisProgram[0],
            Arguments = [.. ContainerShim.ThisProgram.Skip(1), Word, control.Path],
            WorkingDirectory = "/",
            StandardInput = control.Descriptor,
            StandardOutput = nothing,
            StandardError = nothing,
            NewSession = true,
        });

        // Reaps it.
        _ = process.WaitForExitAsync();
        try
        {
            if (SystemdScope.IsBooted)
            {
                var scope = SystemdScope.PathOf(cgroupParent, $"sockets-{process.Pid}");
                await SystemdScope.StartAsync(scope, process.Pid, "SwarmNet's API sockets, held across daemon restarts");
            }
        }
        catch (IOException e)
        {
            LogWithoutScope(logger, e.Message);
        }
    }

    /// <summary>
    /// The keeper's life. The first connection brings the sockets, and later ones fetch them, one daemon at a time. A daemon that fails
    /// to start does not extend the hold time: one that succeeds replaces the keeper.
    /// </summary>
    internal static void Hold(ListeningSocket control, TimeSpan holdTime)
    {
        var daemon = Accept(control);
        var sockets = daemon?.ReceiveSockets() ?? [];
        long? deadline = null;
        while (true)
        {
            if (daemon is not null && IsDismissedBy(daemon, control))
            {
                break;
            }

            daemon?.Dispose();
            sockets.ForEach(socket => socket.Listen());
            deadline ??= Environment.TickCount64 + (long)holdTime.TotalMilliseconds;
            daemon = Wait(control.Descriptor.Number, -1, deadline) ? Accept(control) : null;
            if (daemon is null && Environment.TickCount64 >= deadline)
            {
                sockets.ForEach(socket => socket.Unlink());
                control.Unlink();
                break;
            }

            _ = daemon?.TrySend(sockets);
        }

        // The connection is closed last: it tells the daemon that the sockets are released.
        sockets.ForEach(socket => socket.Dispose());
        control.Dispose();
        daemon?.Dispose();
    }

    /// <summary>Waits until the daemon dismisses the keeper or is gone. Any other daemon is turned away meanwhile.</summary>
    private static bool IsDismissedBy(KeeperChannel daemon, ListeningSocket control)
    {
        while (!Wait(daemon.Number, control.Descriptor.Number, deadline: null))
        {
            Accept(control)?.Dispose();
        }

        return daemon.ReceiveDismissal();
    }

    private static unsafe KeeperChannel? Accept(ListeningSocket control) =>
        accept4(control.Descriptor.Number, null, null, SOCK_CLOEXEC) is >= 0 and var accepted ? new(new FileDescriptor(accepted)) : null;

    /// <summary>Waits for either descriptor (-1 for none) or the deadline. True when the first one is readable.</summary>
    private static unsafe bool Wait(int first, int second, long? deadline)
    {
        var asked = stackalloc pollfd[] { new() { fd = first, events = POLLIN }, new() { fd = second, events = POLLIN } };
        int ready;
        do
        {
            ready = LibCExtras.poll_with_errno(asked, 2, deadline is { } end ? (int)Math.Max(0, end - Environment.TickCount64) : -1);
        }
        while (ready < 0 && errno == EINTR);
        return asked[0].revents != 0;
    }

    [LoggerMessage(5070, LogLevel.Warning, "The socket keeper stays in the daemon's unit: {Reason}")]
    private static partial void LogWithoutScope(ILogger logger, string reason);
}
