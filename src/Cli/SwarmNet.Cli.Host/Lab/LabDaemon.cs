using System.Globalization;
using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Lab;

/// <summary>
/// Starts a host's daemon so that its end is recorded. Only a parent learns how a process has ended, and a process that is started from
/// outside is adopted by the machine's init. So a starter in the host launches the daemon and exits, and <see cref="LabHost"/> adopts it.
/// </summary>
internal static class LabDaemon
{
    /// <summary>Hidden verb: <c>swarm lab host-daemon ARG...</c>, started in a host. It prints the daemon's number there.</summary>
    public const string Verb = "host-daemon";

    /// <summary>Begins the lines that the lab itself adds to a daemon's log.</summary>
    public const string LogPrefix = "lab: ";

    /// <summary>Returns the daemon as this machine numbers it, or a mark that is not alive if it has ended already.</summary>
    public static async Task<ProcessMark> StartAsync(LabPaths paths, LabNode node, IReadOnlyList<string> daemonArguments)
    {
        var (program, arguments) = LabEnter.Self;
        using var nothing = File.OpenHandle("/dev/null");
        using var log = LabSetup.OpenLog(paths.NodeLog(node.Name));
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In);
        File.Delete(paths.NodeExit(node.Name));
        using var starter = await LabEnter.StartInHostAsync(node, new NamespacedProcessOptions
        {
            FileName = program,
            Arguments = [.. arguments, "lab", Verb, .. daemonArguments],
            WorkingDirectory = "/",
            StandardInput = nothing,
            StandardOutput = pipe.ClientSafePipeHandle,
            StandardError = log,
            NewSession = true,
        }).ConfigureAwait(false);
        pipe.ClientSafePipeHandle.Dispose();
        await starter.WaitForExitAsync().ConfigureAwait(false);
        using var reader = new StreamReader(pipe);
        return await reader.ReadLineAsync().ConfigureAwait(false) is { } number ? LabProcesses.InHost(node.Host, number) : default;
    }

    /// <summary>The starter.</summary>
    public static int Launch(string[] daemonArguments, TextWriter output)
    {
        if (!File.ReadAllText("/proc/1/cmdline").Contains($"\0lab\0{LabHost.Verb}\0", StringComparison.Ordinal))
        {
            throw new LabException($"swarm lab {Verb} runs only inside a lab's host: use swarm lab start");
        }

        var (program, arguments) = LabEnter.Self;
        using var log = new SafeFileHandle(2, ownsHandle: false);
        var pid = NamespacedProcess.StartHere(new NamespacedProcessOptions
        {
            FileName = program,
            Arguments = [.. arguments, "daemon", .. daemonArguments],
            StandardOutput = log,
            NewSession = true,
        });
        File.WriteAllText(MarkerOf(pid), "");
        output.WriteLine(pid.ToString(CultureInfo.InvariantCulture));
        return 0;
    }

    /// <summary>For the host's first process: records the end of a child if it was a daemon.</summary>
    /// <param name="paths">The lab.</param>
    /// <param name="node">The host.</param>
    /// <param name="pid">The child, as the host numbers it.</param>
    /// <param name="status">As waitpid(2) gives it.</param>
    public static void NoteReaped(LabPaths paths, string node, int pid, int status)
    {
        if (File.Exists(MarkerOf(pid)))
        {
            File.Delete(MarkerOf(pid));
            Record(paths, node, Describe(status));
        }
    }

    public static string Describe(int status) => (status & 0x7f) is not 0 and var signal
        ? $"was killed by signal {signal}{NameOf(signal)}"
        : $"exited with status {(status >> 8) & 0xff}";

    /// <summary>Keeps the latest end for <c>lab status</c>, and each end in the log.</summary>
    public static void Record(LabPaths paths, string node, string how)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{how} at {DateTimeOffset.UtcNow:u}");
        try
        {
            using var log = new FileStream(LabSetup.OpenLog(paths.NodeLog(node)), FileAccess.Write, bufferSize: 0);
            log.Write(System.Text.Encoding.UTF8.GetBytes($"{LogPrefix}the daemon {text}\n"));
            File.WriteAllText(paths.NodeExit(node), text);
        }
        catch (Exception e) when (e is IOException or LinuxException or UnauthorizedAccessException)
        {
            // The whole host would end with its first process. The status then shows no end.
        }
    }

    /// <summary>How the host's daemon ended; null while it runs, and if nothing was recorded.</summary>
    public static string? EndOf(LabPaths paths, LabNode node)
    {
        try
        {
            return !node.Daemon.IsAlive && File.ReadAllText(paths.NodeExit(node.Name)) is { Length: > 0 } text ? text : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>In the host's own <c>/run</c>, so that it ends with the numbers that it refers to.</summary>
    private static string MarkerOf(int pid) => string.Create(CultureInfo.InvariantCulture, $"/run/swarmnet-lab-daemon.{pid}");

    private static string NameOf(int signal) => signal switch
    {
        4 => " (SIGILL)",
        6 => " (SIGABRT)",
        7 => " (SIGBUS)",
        9 => " (SIGKILL)",
        11 => " (SIGSEGV)",
        15 => " (SIGTERM)",
        _ => "",
    };
}
