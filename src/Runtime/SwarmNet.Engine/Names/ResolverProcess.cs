using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Engine.Names;

/// <summary>The process that answers the DNS questions of a host's containers, and outlives the daemon. Its standard input is the socket at which daemons find it.</summary>
public static class ResolverProcess
{
    private const string Word = "container-resolver";

    /// <summary>True for the command line that it is started with: the program must then call <see cref="Run"/>, and do nothing else.</summary>
    public static bool IsAsked(IReadOnlyList<string> arguments) => arguments is [Word, _, _, _];

    /// <summary>Serves until its last container is gone, or its socket is removed or replaced.</summary>
    /// <returns>The process's exit code.</returns>
    public static int Run(IReadOnlyList<string> arguments)
    {
        var (path, inode, version) = (arguments[1], arguments[2], arguments[3]);
        using var self = PidFd.Open(Environment.ProcessId);
        using var telemetry = new ResolverTelemetry();
        telemetry.Listen();
        using var service = new ResolverService(telemetry);
        do
        {
            if (ResolverChannel.Accept(listener: 0) is { } daemon)
            {
                service.Serve(daemon, version, self.Descriptor);
            }

            service.Prune();
        }
        while (service.IsNeeded && InodeOf(path) == inode);

        _ = LibC.close(0);
        service.Retire();
        return 0;
    }

    /// <summary>For one whose socket is at <paramref name="boundAt"/>, and is moved to <paramref name="path"/> when it has taken over.</summary>
    internal static string[] Arguments(string path, string boundAt, string version) => [Word, path, InodeOf(boundAt), version];

    private static unsafe string InodeOf(string path)
    {
        using CString name = new(path);
        stat status;
        return LibC.stat(name, &status) == 0 ? $"{(ulong)status.st_ino}" : "";
    }
}
