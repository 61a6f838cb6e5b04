using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon;

/// <summary>The listening sockets that systemd passes to the daemon, as sd_listen_fds(3) describes.</summary>
internal static class SocketActivation
{
    private const int FirstDescriptor = 3;

    /// <summary>The wanted sockets by path, which stay systemd's. Throws <see cref="FormatException"/> when one is missing.</summary>
    /// <param name="wanted">Descriptors; null stands for all.</param>
    public static Dictionary<string, SafeHandle> Take(IReadOnlyList<int?> wanted)
    {
        Dictionary<string, SafeHandle> sockets = [];
        if (wanted.Count == 0)
        {
            return sockets;
        }

        var passed = Enumerable.Range(FirstDescriptor, Take("LISTEN_PID") == Environment.ProcessId ? Take("LISTEN_FDS") : 0).ToList();
        if (passed.Count == 0 || wanted.Any(number => number is { } one && !passed.Contains(one)))
        {
            throw new FormatException("systemd has not passed the sockets of fd://: use a socket unit, or remove that address");
        }

        foreach (var number in passed)
        {
            _ = fcntl(number, F_SETFD, FD_CLOEXEC);
            if (wanted.Contains(null) || wanted.Contains(number))
            {
                using var socket = new Socket(new SafeSocketHandle(number, ownsHandle: false));
                var path =
                    socket is { SocketType: SocketType.Stream, LocalEndPoint: UnixDomainSocketEndPoint unix } && $"{unix}" is ['/', ..]
                    ? $"{unix}"
                    : throw new FormatException($"fd://{number} is not a unix stream socket with a path: use tcp:// for TCP");
                sockets[path] = new SafeSocketHandle(number, ownsHandle: false);
            }
        }

        return sockets;
    }

    /// <summary>Removes the variable, because OCI runtimes would pass that many descriptors on to containers.</summary>
    private static int Take(string variable)
    {
        var text = Environment.GetEnvironmentVariable(variable);
        Environment.SetEnvironmentVariable(variable, null);
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }
}
